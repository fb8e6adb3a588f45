# The functions of the maintainer scripts, for dpkg and rpm alike. Each can be repeated after an interruption.

LIB=/usr/lib/quorate
CONFIG=/etc/quorate/quorate.yaml
STATE=/var/lib/quorate
CACHE=/var/cache/quorate
# ts setup and ts join write it for a server that is not the packaged Redis.
DROP_IN=/etc/systemd/system/quorate-process@.service.d/50-setup.conf
# They write a file here for each PostgreSQL server outside the agent's sandbox.
AGENT_DROP_INS=/etc/systemd/system/quorate-postgres.service.d
POLICY=/usr/sbin/policy-rc.d
# Exists from a restart of the monitor until the wait for its vote ends.
RESTARTED=/run/quorate-restarted
VOTE_TIMEOUT_SECONDS=120
# LINK:TARGET. moreutils also has a ts, so no package file may have these paths.
TS_LINKS="/usr/bin/ts:$LIB/bin/ts
/usr/share/man/man1/ts.1.gz:quorate.1.gz
/usr/share/bash-completion/completions/ts:$LIB/completions/ts.bash
/usr/share/zsh/vendor-completions/_ts:$LIB/completions/ts.zsh
/usr/share/zsh/site-functions/_ts:$LIB/completions/ts.zsh"

# Runs before the files are replaced, so the installed version keeps running.
require_level() {
  level=$(cat $STATE/feature-level 2> /dev/null) || return 0
  if [ "$level" -gt $NEWEST_LEVEL ]; then
    advice='The upgrade has been finished, which cannot be undone. Keep the installed version.'
  elif [ "$level" -lt $OLDEST_LEVEL ]; then
    advice='Upgrade all hosts to the release in between, and run quorate upgrade finish first.'
  else
    return 0
  fi
  cat >&2 << END
error: this host is at feature level $level, but this package supports levels $OLDEST_LEVEL to $NEWEST_LEVEL. Nothing was changed.
  $advice
END
  return 1
}

configure() {
  systemd-sysusers quorate.conf
  # The guides have the operator put files there before the first start.
  [ -e ${CONFIG%/*} ] || install -d -m 751 ${CONFIG%/*}
  [ -e $STATE ] || install -d -m 750 -o quorate -g quorate $STATE
  rm -rf $CACHE
  install -d -m 700 $CACHE
  link_ts
  [ -e $RESTARTED ] || restart_services
  if [ -e $RESTARTED ]; then
    await_vote
  elif [ ! -e $CONFIG ]; then
    echo 'Next: quorate setup on the first host, or quorate join on each further host.'
  elif ! is_running quorated; then
    echo 'The monitor is not running. To start it: systemctl enable --now quorated'
  fi
}

has_systemd() { [ -d /run/systemd/system ]; }

# A service that systemd is about to restart counts as running.
is_running() {
  has_systemd || return 1
  case "$(systemctl is-active "$1")" in
    active | activating | reloading) return 0 ;;
    *) return 1 ;;
  esac
}

reload_units() {
  if has_systemd; then systemctl daemon-reload || true; fi
}

# The sockets keep listening, and the watchdogs stay armed: a helper ends with its connection, and the restarted
# monitor gets new ones. quorate-shutdown is left alone, because stopping it would switch over.
restart_services() {
  reload_units
  # A library that the new Node needs may not be unpacked yet. The restart then waits for `configure`.
  $LIB/node --version > /dev/null 2>&1 || return 0
  if [ -x $POLICY ] && ! $POLICY quorated restart; then
    if is_running quorated; then echo 'policy-rc.d forbids the restart. Run: systemctl restart quorate-postgres quorated'; fi
    return 0
  fi
  if is_running quorate-postgres; then systemctl restart quorate-postgres || true; fi
  is_running quorated || return 0
  touch $RESTARTED
  systemctl restart quorated || true
}

# Fails if the monitor does not return, so that an automated rollout stops before it loses the majority.
await_vote() {
  [ -e $RESTARTED ] || return 0
  echo 'Waiting until the restarted monitor votes again...'
  deadline=$(($(date +%s) + VOTE_TIMEOUT_SECONDS))
  until verdict=$($LIB/bin/quorate check quorum --local 2>&1); do
    if ! is_running quorated || [ "$(date +%s)" -ge $deadline ]; then
      rm -f $RESTARTED
      cat >&2 << END
$verdict
The monitor on this host does not vote. Do not upgrade the next host yet.
See journalctl -u quorated and quorate status. Fix the cause and run systemctl restart quorated, or install the
previous package. On Debian, then finish with: dpkg --configure quorate
END
      return 1
    fi
    sleep 0.5
  done
  rm -f $RESTARTED
  echo "$verdict"
}

# Stopping the monitor switches over the masters on this host.
stop_services() {
  has_systemd || return 0
  if is_running quorated && $LIB/bin/quorate show group --json 2> /dev/null | grep -q '"group":'; then
    cat >&2 << END
warning: this host is a member of a running Quorate cluster, which now has one monitor less.
  To take only this host out, run on another host:  quorate remove host ADDRESS
  To stop using Quorate, run before you remove it from any further host:  quorate release
  Otherwise the servers refuse writes once half of the monitors are gone.
  If that is already so, stop the servers on this host, and run on another:  quorate reset-cluster
END
  fi
  systemctl --quiet disable quorated.service quorate-command@.service || true
  # The switchover needs the agents and the helpers, so they stop last.
  systemctl stop quorate-shutdown.service quorated.service || true
  # A guard first fences a master that is left, for which it needs the helpers.
  systemctl stop quorate-fence.service quorate-postgres.service 'quorate-command@*.service' || true
  systemctl stop 'quorate-*.socket' quorate-members.service || true
  systemctl stop 'quorate-block@*.service' 'quorate-gate@*.service' quorate-close.service || true
  systemctl reset-failed 'quorate*' || true
}

# Nothing else would open them once the package is gone.
open_ports() {
  if nft list set inet quorate_watchdog armed 2> /dev/null | grep -q 'elements =' ||
    nft list table inet quorate 2> /dev/null | grep -q 'elements ='; then
    cat >&2 << END
warning: a server on this host may still be a master, and Quorate no longer blocks its port.
  If another server has become master, or may do so, stop this one now.
END
  fi
  $LIB/bin/quorate-open > /dev/null || true
}

# Removes what makes this host a member. Saved writes, passwords, backups and files that a server's configuration
# may refer to, such as redis-managed.conf, all stay.
purge() {
  rm -f $CONFIG $RESTARTED $DROP_IN $DROP_IN.before-quorate $AGENT_DROP_INS/50-setup-*
  rm -f /etc/systemd/system/*.service.d/50-replaced-by-quorate.conf /etc/systemd/system/*.service.d/50-setup-leader-key.conf
  for name in members.yaml secret ca.key ca.pem host.key monitor.key monitor.pem; do rm -f "/etc/quorate/$name"; done
  for file in $STATE/*; do if [ ! -d "$file" ]; then rm -f "$file"; fi; done
  rm -rf $CACHE /run/quorate-rights /run/quorate-members /run/quorate-block /run/private/quorate-block
  rm -rf /var/lib/quorate-gate /var/lib/private/quorate-gate
  rmdir $STATE/lost-and-found/* $STATE/lost-and-found $STATE /etc/quorate ${DROP_IN%/*} $AGENT_DROP_INS 2> /dev/null || true
  for directory in /etc/quorate $STATE; do
    if [ -n "$(ls $directory 2> /dev/null)" ]; then echo "Kept in $directory: $(cd $directory && echo *)"; fi
  done
  if ls /etc/quorate/issued-*.pem > /dev/null 2>&1; then
    echo 'warning: nothing renews /etc/quorate/issued-*.pem any more. Give the servers other certificates before these expire.' >&2
  fi
  if grep -qsE '^ *include +"?/etc/quorate/redis-managed.conf' /etc/redis.conf /etc/redis/*.conf /etc/valkey/*.conf; then
    cat >&2 << END
warning: a server on this host still includes /etc/quorate/redis-managed.conf, so it starts fenced and refuses writes.
  To use it without Quorate, delete that line from its configuration, and run in redis-cli:
  CONFIG SET min-replicas-to-write 0, CONFIG SET repl-diskless-sync-delay 5 and CONFIG REWRITE
END
  fi
}

link_ts() {
  if [ -e /usr/bin/ts ] && [ "$(readlink /usr/bin/ts)" != $LIB/bin/ts ]; then
    unlink_ts
    echo '/usr/bin/ts belongs to another program. Wherever Quorate suggests ts, run quorate instead.'
    return 0
  fi
  for pair in $TS_LINKS; do
    link=${pair%%:*}
    if [ -d "${link%/*}" ] && [ ! -e "$link" ] && [ ! -L "$link" ]; then ln -s "${pair#*:}" "$link"; fi
  done
}

unlink_ts() {
  for pair in $TS_LINKS; do
    if [ "$(readlink "${pair%%:*}")" = "${pair#*:}" ]; then rm -f "${pair%%:*}"; fi
  done
}
