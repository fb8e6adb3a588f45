// `ts status`: the whole cluster at a glance, from one request.

import { fetchStatus } from '../client/requests.js';
import { withMonitor } from '../client/session.js';
import { renderStatus } from '../tables/status-table.js';
import { exitCodeOfSeverity } from '../terminal/exit-code.js';
import { renderJson } from '../terminal/json-output.js';
import { styleOf } from '../terminal/style.js';
import { defineCommand, JSON_OUTPUT } from './definition.js';

export const STATUS = defineCommand({
  name: 'status',
  summary: 'show all hosts and groups, and what needs attention',
  example: 'status',
  options: { '--all': 'list every group and finding', ...JSON_OUTPUT },
  async run(io, options) {
    const status = await withMonitor(io, options, fetchStatus);
    io.stdout.write(
      options.json === true
        ? renderJson(status)
        : renderStatus(status, styleOf(io, options), (io.nowUnixMs ?? Date.now)(), options.all === true),
    );
    return exitCodeOfSeverity(status.severity);
  },
});
