// What the door uses of Node.js. The door also runs in the engine of an app (sdks/c/embed), for which
// package.json chooses browser.ts under the condition `browser`.

export { Buffer } from 'node:buffer'

export function nextTick(callback: () => void): void {
  process.nextTick(callback)
}
