// What this package uses of Node.js and browsers do not have. Its counterpart is browser.ts, which
// package.json chooses under the condition `browser`.

export { AsyncLocalStorage } from 'node:async_hooks'
