// Parts as one text, for readers that take nothing else. No content is left out: a text file is
// decoded, and any other file becomes a `data:` URL (RFC 2397). Pure.

import type { Artifact, Part } from '@a2a-js/sdk'
import { ContentTypeNotSupportedError } from '@a2a-js/sdk/errors'
import { indentedCharactersMax } from './limits.ts'

const textTypes = /^$|^text\/|[/+](?:json|xml|yaml)$/
const byteOrderMarks: Readonly<Record<string, string>> = { fffe: 'utf-16le', feff: 'utf-16be' }

export function textPart(value: string): Part {
  const content = { $case: 'text', value } as const
  return { content, metadata: undefined, filename: '', mediaType: 'text/plain' }
}

export function bytesPart(bytes: Uint8Array): Part {
  const content = { $case: 'raw', value: Buffer.from(bytes) } as const
  return { ...textPart(''), content, mediaType: 'application/octet-stream' }
}

/** The parts, each from a new line. Data is JSON, and a file that is no text a `data:` URL. */
export function textOf(parts: readonly Part[]): string {
  return parts.map(partText).join('\n')
}

/** Throws an error of A2A for a file that is no text. */
export function requireReadable(parts: readonly Part[]): void {
  const file = parts.find((part) => part.content?.$case === 'raw' && fileText(part) === undefined)
  if (file === undefined) return
  throw new ContentTypeNotSupportedError(
    `this agent takes only text, and the file ${JSON.stringify(file.filename.slice(0, 80))} is none; send UTF-8, or name its charset in mediaType`,
  )
}

/** The parts of an artifact, with the chunks of each text and file put together. */
export function joinChunks({ parts }: Pick<Artifact, 'parts'>): Part[] {
  const runs: [Part, ...Part[]][] = []
  for (const part of parts) {
    const run = runs.at(-1)
    if (run !== undefined && continues(run[0], part)) run.push(part)
    else runs.push([part])
  }
  return runs.map((run) => {
    const [first] = run
    const values = run.map(({ content }) => content?.value)
    if (first.content?.$case === 'text')
      return { ...first, content: { $case: 'text', value: values.join('') } }
    if (first.content?.$case !== 'raw') return first
    return { ...first, content: { $case: 'raw', value: Buffer.concat(values) } }
  })
}

/** Undefined unless the part has bytes that are text in their charset, which is UTF-8 by default. */
export function fileText({ content, mediaType }: Part): string | undefined {
  if (content?.$case !== 'raw' || !textTypes.test(essenceOf(mediaType))) return undefined
  const named = /;\s*charset\s*=\s*"?([^\s";]+)/i.exec(mediaType)?.[1]
  const marked = byteOrderMarks[Buffer.from(content.value.subarray(0, 2)).toString('hex')]
  const charset = named === undefined || /^utf-?16$/i.test(named) ? (marked ?? named) : named
  try {
    const options = { fatal: true, ignoreBOM: marked === undefined }
    const text = new TextDecoder(charset ?? 'utf-8', options).decode(content.value)
    return text.includes('\0') ? undefined : text
  } catch {
    return undefined
  }
}

function continues(first: Part, next: Part): boolean {
  const kind = first.content?.$case
  if (kind !== next.content?.$case || ![first.filename, ''].includes(next.filename)) return false
  return kind === 'text' || (kind === 'raw' && [first.mediaType, ''].includes(next.mediaType))
}

function partText(part: Part): string {
  const { content, filename, mediaType } = part
  const name = filename.replace(/\s+/g, ' ') || 'without a name'
  if (content?.$case === 'raw') {
    const type = mediaType.replace(/\s+/g, '') || 'application/octet-stream'
    const body =
      fileText(part) ?? `data:${type};base64,${Buffer.from(content.value).toString('base64')}`
    return `[file ${name}, ${content.value.length} bytes]\n${body}\n[end of file]`
  }
  const body = content?.$case === 'data' ? dataText(content.value) : (content?.value ?? '')
  return filename === '' ? body : `[file ${name}]\n${body}\n[end of file]`
}

function dataText(value: unknown): string {
  const compact = JSON.stringify(value) ?? ''
  return compact.length > indentedCharactersMax ? compact : JSON.stringify(value, undefined, 2)
}

function essenceOf(mediaType: string): string {
  return mediaType.split(';', 1)[0]?.trim().toLowerCase() ?? ''
}
