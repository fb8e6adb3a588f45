// The commands that the servers know under another name, because of `rename-command` in their redis.conf.

import type { Kind } from '../../../platform/values/reading.js';

/** Entries of the form `COMMAND=NAME`, with the command in upper case. */
export type RenamedCommands = readonly string[];

export const renamedCommand: Kind<string> = {
  form: 'COMMAND=NAME',
  read: (input) => {
    const [, command, name] = /^([a-z]+)=(.+)$/i.exec(typeof input === 'string' ? input : '') ?? [];
    if (command !== undefined) return { value: `${command.toUpperCase()}=${name}` };
    return { problem: 'is not a command and its new name', hint: 'for example CONFIG=b840fc02' };
  },
};

/** From the `engineKeys` of a group. */
export function renamedIn({ renamed_commands: listed }: Readonly<Record<string, unknown>>): RenamedCommands {
  return Array.isArray(listed) ? listed.map(String) : [];
}

/** `command` is in upper case. */
export function nameOnServer(command: string, renamed?: RenamedCommands): string {
  if (renamed === undefined || renamed.length === 0) return command;
  return renamed.find((entry) => entry.startsWith(`${command}=`))?.slice(command.length + 1) ?? command;
}
