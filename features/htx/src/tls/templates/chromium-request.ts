// What Chromium on Linux asks for when someone opens a page: the headers in their order, as captured from
// version 156. Others differ in the parts that have a version here.

import type { ChromeVersion } from '../hello/template.ts'

export interface PageRequest {
  readonly version: Pick<ChromeVersion, 'major'>
  /** As browsers write it: with the port, unless it is the usual one. */
  readonly host: string
  /** `/` by default. */
  readonly path?: string | undefined
  readonly cookie?: string | undefined
  /** The fields of a form on the same site, which make the request a POST. */
  readonly form?: string | undefined
}

/** SETTINGS of its HTTP/2 connections (RFC 9113 §6.5.2), in their order. */
export const chromiumSettings = {
  headerTableSize: [1, 65_536],
  enablePush: [2, 0],
  initialWindowSize: [4, 6_291_456],
  maxHeaderListSize: [6, 262_144],
} as const

/** What may be in progress on a connection of Chromium, in bytes. */
export const chromiumWindowBytes = 15_728_640

/** Names in lower case. The address comes before them. */
export function chromiumHeaders(request: PageRequest): [string, string][] {
  const { version, host, cookie, form } = request
  const { major } = version
  const ifForm = (name: string, value: string): [string, string] => [name, form ? value : '']
  const pictures = `${major >= 152 ? 'image/jxl,' : ''}image/avif,image/webp,image/apng`
  const headers: [string, string][] = [
    ['sec-ch-ua', brands(major)],
    ['sec-ch-ua-mobile', '?0'],
    ['sec-ch-ua-platform', '"Linux"'],
    ifForm('origin', `https://${host}`),
    ifForm('content-type', 'application/x-www-form-urlencoded'),
    ['upgrade-insecure-requests', '1'],
    [
      'user-agent',
      `Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/${major}.0.0.0 Safari/537.36`,
    ],
    [
      'accept',
      `text/html,application/xhtml+xml,application/xml;q=0.9,${pictures},*/*;q=0.8,application/signed-exchange;v=b3;q=0.7`,
    ],
    ['sec-fetch-site', form ? 'same-origin' : 'none'],
    ['sec-fetch-mode', 'navigate'],
    ['sec-fetch-user', '?1'],
    ['sec-fetch-dest', 'document'],
    ['accept-encoding', major >= 123 ? 'gzip, deflate, br, zstd' : 'gzip, deflate, br'],
    ['accept-language', 'en-US,en;q=0.9'],
    ['cookie', cookie ?? ''],
    ['priority', major >= 124 ? 'u=0, i' : ''],
  ]
  return headers.filter(([, value]) => value !== '')
}

/** The first page request over HTTP/1.1, which has no priorities. */
export function chromiumPageRequest(request: PageRequest): string {
  const { host, path = '/', form = '' } = request
  const named = chromiumHeaders(request).filter(([name]) => name !== 'priority')
  const lines = [
    `${form ? 'POST' : 'GET'} ${path} HTTP/1.1`,
    `Host: ${host}`,
    'Connection: keep-alive',
    ...(form ? [`Content-Length: ${form.length}`] : []),
    ...named.map(([name, value]) => `${writtenName(name)}: ${value}`),
  ]
  return `${lines.join('\r\n')}\r\n\r\n${form}`
}

/** Newer headers are in lower case there, too. */
function writtenName(name: string): string {
  return name.startsWith('sec-ch-') ? name : name.replaceAll(/\b[a-z]/g, (one) => one.toUpperCase())
}

/** Next to its name, each version claims to be one that does not exist (W3C UA Client Hints §6.2). */
function brands(major: number): string {
  const marks = ' (:-./);=?_'
  const [one, other] = [marks[major % 11], marks[(major + 1) % 11]]
  const invented = `"Not${one}A${other}Brand";v="${['8', '99', '24'][major % 3]}"`
  const own = `"Chromium";v="${major}"`
  return (major % 2 === 0 ? [invented, own] : [own, invented]).join(', ')
}
