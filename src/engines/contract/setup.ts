// What an engine provides for `ts setup` and `ts join`: it finds its servers on this host, and plans their preparation.
// All of it runs as root, in the command and not in the monitor. Planning changes nothing.

import { basename, dirname } from 'node:path';
import type { Address } from '../../platform/endpoint/host-port.js';
import { AppError } from '../../platform/errors.js';
import type { Step } from '../../platform/files/steps.js';
import type { User } from '../../platform/users.js';
import type { Advice } from './engine.js';

/** What the preparation needs of a group's settings. */
export interface GroupEntry {
  readonly engineKeys: Readonly<Record<string, unknown>>;
  readonly servers: readonly string[];
  readonly auth: {
    readonly user: string | null;
    readonly password: string | null;
    /** During a rotation, both. */
    readonly passwords?: readonly string[];
  } | null;
  readonly tls: { readonly ca: string | null; readonly isVerified: boolean } | null;
}

export interface EngineSetup {
  /** The running servers, and those that `known` describes. */
  find(search: ServerSearch): Promise<readonly FoundServer[]>;
  /** What a new replica needs to know about the local server of this group, as JSON. */
  describe?(group: GroupEntry): unknown;
  /** Has the local server read its files again, and keep its connections. Resolves if it is stopped. */
  reloadTls(group: GroupEntry, server: Address, files: IssuedFiles): Promise<void>;
  /** A command with which a client verifies the server. */
  verifyingClient(server: Address, caFile: string): string;
}

/** What root issues to a server from the cluster's authority. A group's files have the same paths on all hosts. */
export interface IssuedFiles {
  readonly caFile: string;
  readonly certFile: string;
  readonly keyFile: string;
}

export const ISSUED_PREFIX = 'issued-';

/** Whether root has issued this certificate, possibly for an earlier cluster. Otherwise it is the server's own. */
export function isIssued(certFile: string, files: IssuedFiles): boolean {
  return dirname(certFile) === dirname(files.certFile) && basename(certFile).startsWith(ISSUED_PREFIX);
}

export interface ServerSearch {
  /** Only the servers with these configuration files. Empty: all. */
  readonly configFiles: readonly string[];
  /** Only the server of the supervisor that has this file, which Quorate is to replace. */
  readonly supervisorFile?: string | undefined;
  /** The groups of this engine that an interrupted command has written to quorate.yaml, with their local ports. */
  readonly known: readonly { readonly group: GroupEntry; readonly port: number }[];
}

/** The planning methods throw AppError E_SETUP if the server cannot be used. */
export interface FoundServer {
  /** For example `Redis on port 6379`. */
  readonly title: string;
  readonly port: number;
  /** The values for this host's entry in quorate.yaml, by dotted key. Undefined removes a key. */
  readonly keys: Readonly<Record<string, unknown>>;
  /** Present if the monitors must connect with TLS. */
  readonly tls?: FoundTls;
  /** Present until the supervisor that Quorate replaces has been retired. */
  readonly predecessor?: Predecessor;
  /** Keeps the data. `password` is the one that the monitors must use; null if they need none. */
  planMaster(request: MasterRequest): Promise<MasterPreparation>;
  planReplica(request: ReplicaRequest): Promise<Preparation>;
}

export interface Predecessor {
  /** The values for `monitor` in this host's file, with which the monitor serves the predecessor's clients. */
  monitorKeys(group: string): Readonly<Record<string, unknown>>;
  /** The dotted keys of the group's lists, such as `never_promote`, in which this server belongs. */
  readonly restrictions: readonly string[];
  /** For when the monitor finds the server ready. */
  readonly retirement: readonly { readonly text: string; readonly apply: () => Promise<unknown> }[];
}

export interface MasterPreparation extends Preparation {
  readonly password: string | null;
  /** The group's settings that stand for the server's own, by dotted key. */
  readonly groupKeys?: Readonly<Record<string, unknown>>;
}

export interface FoundTls {
  /** The server's own files, by their key in `groups[].tls`. The monitor may be unable to read them. */
  readonly files: Readonly<Record<string, string>>;
  /** Whether its certificate is valid for this name or address. */
  isValidFor(address: string): Promise<boolean>;
}

export interface Preparation {
  readonly steps: readonly Step[];
  /** What the monitor will do to the server once it runs, in the imperative. */
  readonly later: readonly string[];
  /** What the operator must know before confirming, one sentence each. */
  readonly checks?: readonly string[];
  /** Each user or rule that needs no password, and that the steps make reachable from a new network. With its file and line. */
  readonly exposed?: readonly string[];
  /** For a server that `quorate-process` serves; null if its process cannot be seen, as in a container. */
  readonly process?: ServerProcess | null;
  /** Present if no watchdog could stop the server, as behind a forwarded port. */
  readonly bypass?: Bypass | undefined;
  /** The user that must be able to read the requested key. Absent if the server does not use the issued files. */
  readonly keyOwner?: User | undefined;
}

/** `problem` completes a sentence that begins with `title`. */
export interface Bypass extends Advice {
  readonly title: string;
  /** The server's port on this host. */
  readonly port: number;
}

export interface ServerProcess {
  readonly title: string;
  readonly uid: number;
  readonly configFile: string;
}

export interface HostRequest {
  /** The name or IP address by which the other hosts know this one. */
  readonly address: string;
  /** The directory of quorate.yaml. It exists by the time that the steps are applied. */
  readonly directory: string;
  /** Whether the packaged units will run the monitor and its agents. */
  readonly isService: boolean;
  /** The operator's, for a server whose configuration file does not reveal it. */
  readonly currentPassword: string | null;
  /** Whether the server must also accept clients at an address that this host has only while it is the master's. */
  readonly hasVirtualAddress: boolean;
  /**
   * If the server is to use these files, which exist by the time that the steps are applied. A master that has its own
   * certificate keeps that instead, and such a replica is refused.
   */
  readonly issued?: IssuedFiles | undefined;
}

export interface MasterRequest extends HostRequest {
  /** For a server that has none. */
  readonly newPassword: string;
}

export interface ReplicaRequest extends HostRequest {
  readonly group: GroupEntry;
  /** From `describe` on the inviting host; null if that has no server. */
  readonly description: unknown;
  /** Whether data that is not the group's may be replaced, after it has been copied. */
  readonly replacesData: boolean;
}

/** The error of a plan that cannot be made. */
export function refusal(problem: string, remedy: string): AppError {
  return new AppError('E_SETUP', problem, { hint: `Nothing was changed. ${remedy}` });
}

export const REPLACE_DATA_HINT =
  'Nothing was changed. If the master has all the data that you need, as when a removed host returns, add --replace-data, which keeps a copy. Otherwise copy this data to the master first.';
