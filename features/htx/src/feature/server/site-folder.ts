// Answers a request from the files of a folder. This file decides what a visitor may get. The package
// `send` does the rest: types, ranges and conditional requests.

import { type Stats, statSync } from 'node:fs'
import { type IncomingMessage, type ServerResponse, STATUS_CODES } from 'node:http'
import type { Http2ServerResponse } from 'node:http2'
import { join, normalize, resolve, sep } from 'node:path'
import type { Readable } from 'node:stream'
import { secretOfFile } from '@myelin/command/secret-files'
import send from 'send'

/** Returns a handler that ends the visit if it throws. */
export type Within = <Given extends readonly unknown[]>(
  visit: { destroy(): void },
  handler: (...given: Given) => unknown,
) => (...given: Given) => void

/** A file, or the address of a folder that was asked for without its slash. */
type Found = { readonly path: string } | { readonly location: string }

export function serveFolder(
  folder: string,
  asked: IncomingMessage,
  answer: ServerResponse,
  within: Within,
): void {
  const { url = '/', method } = asked
  // A page needs no content from its visitor, so none is kept.
  asked.resume()
  if (method !== 'GET' && method !== 'HEAD') {
    answerStatus(answer, 405, { allow: 'GET, HEAD' })
    return
  }
  const found = find(folder, url)
  if (found === undefined) answerStatus(answer, 404)
  else if ('location' in found) answerStatus(answer, 301, found)
  else {
    const begin = within(answer, () => sendFile(found.path, asked, answer, within))
    // An answer that waits behind another one is not notified when the visitor leaves, so it opens no file yet.
    if (answer.socket === null) answer.once('socket', begin)
    else begin()
  }
}

export function answerStatus(
  answer: ServerResponse,
  status: number,
  headers: Readonly<Record<string, string>> = {},
): void {
  const text = status === 404 ? 'Not found' : STATUS_CODES[status]
  answer.writeHead(status, { 'content-type': 'text/plain; charset=utf-8', ...headers })
  answer.end(`${text}\n`)
}

/** Visitors send what they like: whatever is no file within the folder is not found, nor is a secret. */
function find(folder: string, url: string): Found | undefined {
  try {
    const [asked = '/'] = url.split('?')
    // An absolute path does not lead above its root.
    const below = normalize(`/${decodeURIComponent(asked)}`)
    const names = below.split(sep).filter(Boolean)
    if (names.some(isHidden)) return undefined
    const named = join(resolve(folder), below)
    const isFolder = statSync(named).isDirectory()
    const path = isFolder ? join(named, 'index.html') : named
    // A folder without a page is not found either, because its name could give a home away.
    if (!statSync(path).isFile() || secretOfFile(path) !== undefined) return undefined
    if (!isFolder || asked.endsWith('/')) return { path }
    const query = url.slice(asked.length).replace(/[^!-~]/g, encodeURIComponent)
    return { location: `${['', ...names.map(encodeURIComponent)].join('/')}/${query}` }
  } catch {
    return undefined
  }
}

/** Such as `.env` and `.git`. RFC 8615 gives `.well-known` to the public. */
function isHidden(name: string): boolean {
  return name.startsWith('.') && name !== '.well-known'
}

function sendFile(
  path: string,
  asked: IncomingMessage,
  answer: ServerResponse,
  within: Within,
): void {
  // The package goes on in a later turn, in which it neither expects HTTP/2 to throw nor catches that.
  const ifPresent = <Given extends readonly unknown[]>(handler: (...given: Given) => unknown) =>
    within(answer, (...given: Given) => hasLeft(answer) || handler(...given))
  // The path is absolute, and the folder itself may lie below one with a dot.
  const sending = send(asked, encodeURIComponent(path), { dotfiles: 'allow', index: false })
  const sendFound = sending.send.bind(sending)
  sending.send = ifPresent((found: string, info?: Stats) => sendFound(found, info))
  const fail = ifPresent((status: number, headers?: Record<string, string>) => {
    if (answer.headersSent) return answer.destroy()
    for (const name of answer.getHeaderNames()) answer.removeHeader(name)
    return answerStatus(answer, status === 412 || status === 416 ? status : 404, headers)
  })
  sending.on('error', ({ status, headers }) => fail(status, headers))
  sending.on('directory', () => fail(404))
  sending.on('stream', (file: Readable) => {
    answer.once('close', () => file.destroy())
    answer.writeHead(answer.statusCode)
  })
  sending.pipe(answer)
}

/** A visitor can hang up, or break the protocol, in the same packet as its request. */
function hasLeft(answer: ServerResponse | Http2ServerResponse): boolean {
  if ('stream' in answer) return answer.stream.destroyed || answer.stream.closed
  return answer.destroyed || answer.closed
}
