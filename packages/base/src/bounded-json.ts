// JSON (RFC 8259) from outside. JSON.parse takes any depth, but what walks the value later does not:
// copies, comparisons and schemas overflow the stack at a few thousand levels. So the depth is
// limited before the text is parsed (§9). The size is limited by whatever reads the bytes.

import { jsonDepthMax } from './limits.ts'
import { err, ok, type Result } from './result.ts'

const quote = 0x22
const backslash = 0x5c
/** With this bit set, brackets have the codes of braces. */
const braceBit = 0x20
const openBrace = 0x7b
const closeBrace = 0x7d

/** Parses JSON whose arrays and objects are nested at most `jsonDepthMax` deep. Never throws. */
export function parseBoundedJson(
  text: string,
): Result<unknown, 'json_malformed' | 'json_too_deep'> {
  if (isJsonTooDeep(text)) return err('json_too_deep')
  try {
    return ok(JSON.parse(text))
  } catch {
    return err('json_malformed')
  }
}

/** Whether arrays and objects are nested deeper than `jsonDepthMax` in a text of JSON. */
export function isJsonTooDeep(text: string): boolean {
  if (!hasManyOpenings(text)) return false
  let depth = 0
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at)
    if (code === quote) at = endOfString(text, at)
    else if ((code | braceBit) === closeBrace) depth -= 1
    else if ((code | braceBit) === openBrace && ++depth > jsonDepthMax) return true
  }
  return false
}

/** Most texts have too few brackets and braces to be deep, and `indexOf` finds that out quickly. */
function hasManyOpenings(text: string): boolean {
  if (text.length <= jsonDepthMax) return false
  let count = 0
  for (const opening of '[{') {
    for (let at = text.indexOf(opening); at >= 0; at = text.indexOf(opening, at + 1)) {
      if (++count > jsonDepthMax) return true
    }
  }
  return false
}

/** A quote ends a string unless an odd number of backslashes stands before it. */
function endOfString(text: string, start: number): number {
  for (let at = text.indexOf('"', start + 1); at >= 0; at = text.indexOf('"', at + 1)) {
    let before = at - 1
    while (text.charCodeAt(before) === backslash) before -= 1
    if ((at - before) % 2 === 1) return at
  }
  return text.length
}
