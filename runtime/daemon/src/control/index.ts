/**
 * Talks to a running agent through the socket in its home, without loading the agent itself. A
 * program that only needs this starts faster and stays small.
 *
 * ```ts
 * // Fragment: the package `myelin` does not export this entry.
 * import { connectControl } from '@myelin/daemon/control'
 *
 * await using control = await connectControl('.myelin')
 * console.log(await control.call('status', {}))
 * ```
 */
export { type Control, connectControl } from './control-client.ts'
