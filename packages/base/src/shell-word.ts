// Quotes words of commands that are shown to people or written into hooks. Other people choose some
// of the names in such commands, and none of them may act as a command in the terminal. Only what
// every POSIX shell reads is used: dash, which is `sh` on Debian, does not know `$'…'`.

import { utf8Encode } from './text.ts'

const hidden = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu

/** Returns the text as one word for a POSIX shell, in quotes if it needs them. */
export function shellWord(text: string): string {
  if (/^[\w@%+=:,./-]+$/.test(text)) return text
  // A shell drops line ends at the end of what a command prints, so these stand outside of it.
  let end = text.length
  while (text[end - 1] === '\n') end -= 1
  const body = text.slice(0, end)
  if (body.search(hidden) === -1) return quoted(text)
  const escaped = body.replaceAll('\\', '\\\\').replace(hidden, escapeBytes)
  return `"$(printf %b ${quoted(escaped)})"${end === text.length ? '' : quoted(text.slice(end))}`
}

function quoted(text: string): string {
  return `'${text.replaceAll("'", "'\\''")}'`
}

/** Writes the character as bytes, since not every locale of a shell knows it. */
function escapeBytes(character: string): string {
  return [...utf8Encode(character)]
    .map((byte) => `\\0${byte.toString(8).padStart(3, '0')}`)
    .join('')
}
