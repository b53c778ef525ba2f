// The files of the dashboard. The package has them built, and a checkout builds them when they are first asked for.

import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'

export interface PageFile {
  readonly type: string
  readonly content: Uint8Array | string
}

const types: ReadonlyMap<string, string> = new Map([
  ['index.html', 'text/html; charset=utf-8'],
  ['page.css', 'text/css; charset=utf-8'],
  ['page.js', 'text/javascript; charset=utf-8'],
  ['icon.svg', 'image/svg+xml'],
])

/** Beside the modules of the package, and beside the sources. Bundlers would take a literal URL for an asset. */
const folder = ['./page/', '../page/']
  .map((path) => URL.parse(path, import.meta.url) ?? undefined)
  .find((place) => place !== undefined && existsSync(new URL('index.html', place)))

let building: Promise<{ readonly files: ReadonlyMap<string, string> }> | undefined

/** Returns undefined if the page has no such file. */
export async function readPageFile(name: string): Promise<PageFile | undefined> {
  const type = types.get(name)
  if (type === undefined || folder === undefined) return undefined
  const content = existsSync(new URL('main.tsx', folder))
    ? await buildFromSources(name, folder)
    : await readFile(new URL(name, folder)).catch(() => undefined)
  return content === undefined ? undefined : { type, content }
}

async function buildFromSources(name: string, sources: URL): Promise<string | undefined> {
  // No bundler follows this, so the build is no part of the package.
  const load = process.getBuiltinModule('node:module').createRequire(sources)
  building ??= load('../../../scripts/bundle-page.ts').bundlePage()
  return (await building)?.files.get(name)
}

/**
 * The page may load its own files and talk to its own server, and nothing else. Text can never
 * become HTML, because the page has no Trusted Types policy.
 */
export const pagePolicy: string = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src 'self'",
  "connect-src 'self'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
  "require-trusted-types-for 'script'",
  "trusted-types 'none'",
].join('; ')
