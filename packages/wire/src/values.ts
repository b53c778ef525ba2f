/** What the layers above need to pass the values of programs on. */
export { refusedField } from './encoding/refused-field.ts'
export { isPieceType, wholeTypeOf } from './message-types/piece-types.ts'
export { textMark, wasMarkedAsText, withoutTextMark } from './message-types/text-payload.ts'
