import { array, bulk, bulks, map, type Reply } from '../../../net/resp-codec/reply.js';
import { wireAddress } from '../views/wire-address.js';
import type { Subcommand } from '../context/container.js';
import type { Call } from '../context/context.js';
import { groupView, NO_MASTER_YET, NO_SUCH_MASTER, settled } from '../views/group-lookup.js';
import type { Field, GroupView } from '../views/instance-view.js';
import { masterFields } from '../views/master-fields.js';
import { peerFields } from '../views/peer-fields.js';
import { replicaFields } from '../views/replica-fields.js';
import { runIdOf } from '../views/run-id.js';

/** SENTINEL subcommands that show servers and monitors. */
export const SENTINEL_DISPLAYS: readonly Subcommand[] = [
  {
    name: 'get-master-addr-by-name',
    arity: 3,
    need: 'reading',
    help: ['<master-name>', 'Return the ip and port number of the master with that name.'],
    run: masterAddress,
  },
  {
    name: 'master',
    arity: 3,
    need: 'reading',
    help: ['<master-name>', 'Show the state and info of the specified master.'],
    run: master,
  },
  {
    name: 'masters',
    arity: 2,
    need: 'reading',
    help: ['', 'Show a list of monitored masters and their state.'],
    run: masters,
  },
  { name: 'myid', arity: 2, need: 'reading', help: ['', 'Return the ID of this monitor.'], run: myId },
  {
    name: 'replicas',
    arity: 3,
    need: 'reading',
    help: ['<master-name>', 'Show a list of replicas for this master and their state.'],
    run: replicas,
  },
  { name: 'slaves', arity: 3, need: 'reading', help: ['<master-name>', 'The same as REPLICAS.'], run: replicas },
  {
    name: 'sentinels',
    arity: 3,
    need: 'reading',
    help: ['<master-name>', 'Show a list of the other monitors of this master and their state.'],
    run: sentinels,
  },
];

function masterAddress({ args, context }: Call): Reply {
  const snapshot = context.supervisor.snapshot(args[2] ?? '');
  if (snapshot === undefined || snapshot.clientMaster === null) return { kind: 'nullArray' };
  const { host, port } = wireAddress(snapshot.clientMaster);
  return bulks([host, port]);
}

function masters({ context }: Call): Reply {
  return array(
    context.supervisor.groupNames().flatMap((name) => {
      const group = groupView(context, name);
      const view = group === null ? null : settled(group);
      return view === null ? [] : [instance(masterFields(view))];
    }),
  );
}

function master(call: Call): Reply {
  return inGroup(call, (group) => {
    const view = settled(group);
    return view === null ? NO_MASTER_YET : instance(masterFields(view));
  });
}

function replicas(call: Call): Reply {
  return inGroup(call, (group) => {
    const view = settled(group);
    if (view === null) return array([]);
    const others = view.snapshot.servers.filter((server) => server !== view.master);
    return array(others.map((server) => instance(replicaFields(view, server))));
  });
}

function sentinels(call: Call): Reply {
  const { supervisor } = call.context;
  const nameOf = runIdOf(supervisor);
  return inGroup(call, (group) => {
    const peers = group.snapshot.monitors.filter((monitor) => !monitor.isSelf);
    return array(peers.map((peer) => instance(peerFields(group, peer, nameOf))));
  });
}

function myId({ context }: Call): Reply {
  return bulk(context.supervisor.runId);
}

function inGroup({ args, context }: Call, show: (group: GroupView) => Reply): Reply {
  const group = groupView(context, args[2] ?? '');
  return group === null ? NO_SUCH_MASTER : show(group);
}

function instance(fields: readonly Field[]): Reply {
  return map(fields.map(([name, value]) => [name, bulk(value)]));
}
