/** What `quorate-sentinel --help` prints. */
export const QUORATE_SENTINEL_HELP = `Usage: quorate-sentinel CONF [--OPTION VALUE ...]

Runs in the place of \`redis-sentinel CONF\`: reads the same configuration file, and never writes it. What this monitor
learns goes into quorate-PORT.state in the directory that \`dir\` names. Further options are taken as lines of CONF.

Example: quorate-sentinel /etc/redis/sentinel.conf --port 26380
`;
