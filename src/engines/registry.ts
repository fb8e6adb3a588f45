// Looks up engines by name, and collects their configuration keys.

import type { EngineKind } from './contract/engine-kind.js';
import * as engines from './engines.js';

export const ENGINES = { ...engines };

/** The valid values of `engine:` in quorate.yaml. */
export const ENGINE_NAMES = Object.values(ENGINES).map(({ name }) => name);

export type EngineName = (typeof ENGINE_NAMES)[number];

export function engineOf(name: EngineName): EngineKind {
  return ENGINES[name];
}

/** The engine-specific group keys of all engines. */
export const ENGINE_KEYS: object = Object.fromEntries(
  Object.values(ENGINES).flatMap(({ keys }) => Object.entries(keys)),
);

export const DEFAULT_ENGINE: EngineName = 'redis';

/** Looks up an unvalidated name. An unknown name yields the default, so that other errors are still reported. */
export function likelyEngine(name: unknown): EngineKind {
  return Object.values(ENGINES).find((kind) => kind.name === name) ?? engineOf(DEFAULT_ENGINE);
}
