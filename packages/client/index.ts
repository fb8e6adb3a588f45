// The public API of quorate-client: leader election for programs in a group with `engine: app`.

export { Connection, Refusal } from './connection.js';
export { Member } from './member.js';
export type { MemberOptions } from './member.js';
export { every } from './schedule.js';
export type { Schedule } from './schedule.js';
