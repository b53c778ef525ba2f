// The text of a refusal by a contract. It reaches peers, logs and stored jobs, so it is bounded, and
// the refused values are removed from it. `_contract_issues.py` writes the same text in Python.

import {
  contractIssuesMax,
  contractPathLengthMax,
  contractReasonLengthMax,
  quotedLengthMin,
  quotedValuesMax,
} from './limits.ts'

/** One reason for which a Standard Schema refuses a value. */
export interface SchemaIssue {
  readonly message: string
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined
}

/** Zod, Valibot and ArkType end a message with the value that they got. */
const receivedPart = /(?:[,:]| but) received\b.*| \(was .*/is

/** Returns a text such as `items[2].euros: expected number; reason: required`. */
export function describeIssues(issues: readonly SchemaIssue[], value: unknown): string {
  const shown = Array.from({ length: Math.min(issues.length, contractIssuesMax) }, (_, index) =>
    describeIssue(issues[index] as SchemaIssue, value),
  )
  if (issues.length > shown.length) shown.push(`and ${issues.length - shown.length} more`)
  return shown.join('; ')
}

function describeIssue({ message, path = [] }: SchemaIssue, value: unknown): string {
  let field = ''
  let refused = value
  for (const segment of path) {
    const key = typeof segment === 'object' ? segment.key : segment
    field += typeof key === 'number' ? `[${key}]` : `${field && '.'}${String(key)}`
    refused = Object(refused)[key]
  }
  const reason = shortened(
    withoutValues(String(message).replace(receivedPart, ''), refused),
    contractReasonLengthMax,
  )
  return field ? `${shortened(field, contractPathLengthMax)}: ${reason}` : reason
}

/** A message that a program has written may quote the value anywhere. */
function withoutValues(message: string, refused: unknown): string {
  const parts = [refused]
  let text = message
  for (const part of parts) {
    if (typeof part === 'object' && part !== null) {
      if (!ArrayBuffer.isView(part))
        parts.push(...Object.values(part).slice(0, quotedValuesMax - parts.length))
    } else if (/^(string|number|bigint)$/.test(typeof part) && `${part}`.length >= quotedLengthMin)
      text = text.replaceAll(`${part}`, '…')
  }
  return text
}

function shortened(text: string, lengthMax: number): string {
  const line = text.length > lengthMax ? `${text.slice(0, lengthMax - 1)}…` : text
  return line.replace(/[\p{Cc}\p{Cs}]/gu, ' ')
}
