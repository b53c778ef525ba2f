/** What the layers above need to pass the values of programs on. */
export { exactNumber } from './encoding/exact-json.ts'
export { checkMsgpack } from './encoding/msgpack-scan.ts'
export { plainValue, UnfitValue, type ValueForm } from './encoding/plain-value.ts'
export { namingField, refusedField } from './encoding/refused-field.ts'
export { isPieceType, wholeTypeOf } from './message-types/piece-types.ts'
export {
  markReaders,
  textMark,
  wasMarkedAsText,
  withoutTextMark,
} from './message-types/text-payload.ts'
