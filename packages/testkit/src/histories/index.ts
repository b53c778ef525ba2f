/**
 * Checks whether what clients have seen of a shared object could have come from one that serves them
 * one after the other.
 *
 * ```ts
 * import { checkHistory, drawHistory, register } from 'myelin/histories'
 *
 * const read = { kind: 'read' } as const
 * const result = checkHistory(register, [
 *   { client: 'a', call: { kind: 'write', value: 1 }, calledAt: 0, answered: { at: 1, answer: true } },
 *   { client: 'b', call: read, calledAt: 2, answered: { at: 3, answer: null } },
 * ])
 * if (result.verdict === 'not_linearizable')
 *   console.log(drawHistory(register, result.operations).join('\n'))
 * // prints: a: write 1…
 * // prints: b: read → null…
 * ```
 */
export { type CheckOptions, checkHistory, type HistoryVerdict } from './check.ts'
export { drawHistory } from './drawing.ts'
export type { Model, Operation, Value } from './history.ts'
export {
  type CasRegisterCall,
  casRegister,
  type KeyValueCall,
  keyValueStore,
  type RegisterCall,
  register,
} from './models.ts'
