// The files of the dashboard. They are the ones that lie in the folder `page`, as they are: the
// browser loads them as modules, and an import map names the libraries.

import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { extname } from 'node:path'
import { fileURLToPath } from 'node:url'

export interface PageFile {
  readonly type: string
  readonly content: Uint8Array
}

const types: Readonly<Record<string, string>> = {
  '.css': 'text/css; charset=utf-8',
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.svg': 'image/svg+xml',
}
const libraries: Readonly<Record<string, () => string>> = {
  'preact.js': () => import.meta.resolve('preact'),
  'htm.js': () => import.meta.resolve('htm'),
}
const fileName = /^[a-z][a-z-]*\.[a-z]+$/

/** Beside the modules of the package, and beside the sources. Bundlers would take a literal URL for an asset. */
const folder = ['./page/', '../page/']
  .map((path) => URL.parse(path, import.meta.url) ?? undefined)
  .find((place) => place !== undefined && existsSync(new URL('index.html', place)))

/** Returns undefined if the page has no such file. */
export async function readPageFile(name: string): Promise<PageFile | undefined> {
  const type = types[extname(name)]
  if (!fileName.test(name) || type === undefined) return undefined
  const library = Object.hasOwn(libraries, name) ? libraries[name]?.() : undefined
  const place = library ?? new URL(name, folder).href
  const content = await readFile(fileURLToPath(place)).catch(() => undefined)
  return content === undefined ? undefined : { type, content }
}

/**
 * The page may load its own files and talk to its own server, and nothing else. Its import map is
 * the only script inside the document, so it is named by its hash. Text can never become HTML,
 * because the page has no Trusted Types policy.
 */
export function pagePolicy(index: Uint8Array): string {
  const [, map = ''] = /<script type="importmap">(.*?)<\/script>/s.exec(String(index)) ?? []
  const hash = createHash('sha256').update(map).digest('base64')
  return [
    "default-src 'none'",
    `script-src 'self' 'sha256-${hash}'`,
    "style-src 'self'",
    "img-src 'self'",
    "connect-src 'self'",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
    "trusted-types 'none'",
  ].join('; ')
}
