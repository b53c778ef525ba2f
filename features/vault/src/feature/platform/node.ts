// The files and timers of Node.js that the feature uses. They are not in `#platform`, because the pure
// core imports that. package.json chooses browser.ts under the condition `browser`.

export { rmSync, statSync } from 'node:fs'
export { setImmediate as nextTurn } from 'node:timers/promises'
