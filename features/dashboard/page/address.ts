// The addresses of views: `#/NAME/path?query`.

import type { ViewAddress } from '@myelin/feature'

export interface Address {
  /** Empty for the first view. */
  readonly view: string
  readonly path: readonly string[]
  readonly query: Readonly<Record<string, string>>
  /** All of it, without the `#`. */
  readonly text: string
}

export function currentAddress(): Address {
  const [text = '#/', path = '', query = ''] = /^#\/([^?]*)\??(.*)$/.exec(location.hash) ?? []
  const [view = '', ...rest] = path.split('/').map(decoded)
  const pairs = Object.fromEntries(new URLSearchParams(query))
  return { view, path: rest, query: pairs, text: text.slice(1) }
}

export function hrefOf(view: string, { path = [], query = {} }: ViewAddress = {}): string {
  const pairs = Object.entries(query).flatMap(([key, value]) => (value ? [[key, value]] : []))
  const search = String(new URLSearchParams(pairs))
  return `#/${[view, ...path].map(encodeURIComponent).join('/')}${search && `?${search}`}`
}

function decoded(text: string): string {
  try {
    return decodeURIComponent(text)
  } catch {
    return text
  }
}
