/**
 * Declares the methods of the built-in features.
 *
 * ```ts
 * // Fragment: the package `myelin` does not export this entry.
 * import { type MethodDeclarations, shortText } from '@myelin/feature/methods'
 *
 * export const lampMethods = {
 *   'lamp-on': { describes: 'Turns a lamp on.', caller: 'whole', params: { lamp: shortText } },
 * } as const satisfies MethodDeclarations
 * ```
 */

export {
  controlOf,
  deferred,
  internal,
  type MethodDeclaration,
  type MethodDeclarations,
  type MethodsOf,
  objectOf,
} from './declarations.ts'
export { eventFlow } from './event-flow.ts'
export { attachedMembers, type HandledMethods, type MemberNames, memberCalls } from './members.ts'
export {
  agentId,
  anyBytes,
  base64url,
  controlTextBytesMax,
  controlTimeoutMsMax,
  milliseconds,
  option,
  shortText,
  timeLimit,
} from './parameters.ts'
