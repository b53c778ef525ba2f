// What Chromium sends first when it opens a connection for a WebSocket: it offers HTTP/1.1 alone, and so
// has no settings for HTTP/2 to offer either.

import type { HelloTemplate } from './template.ts'

const protocols = '0010'
const classicOnly = '0009 08 687474702f312e31'
/** ALPS under its old and its new number. */
const settings: ReadonlySet<string> = new Set(['4469', '44cd'])

export function webSocketTemplate(template: HelloTemplate): HelloTemplate {
  const extensions = template.extensions
    .filter(([type]) => !settings.has(type))
    .map(([type, body]) => [type, type === protocols ? classicOnly : body] as const)
  return { ...template, extensions }
}
