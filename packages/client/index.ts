// The public API of quorate-client: leader election for programs in a group with `engine: app`.

export { Connection, Refusal } from './connection.js';
export { Member } from './member.js';
export type { MemberOptions } from './member.js';
export { every, schedule } from './schedule.js';
export type { NextSlot, Schedule } from './schedule.js';
