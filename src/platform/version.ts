// The feature levels that this build supports. It imports nothing, so that packaging tools can load it. CONTRIBUTING.md
// says how to add a level.

export const LEVELS: { readonly oldest: number; readonly newest: number } = { oldest: 1, newest: 1 };
