// The shards of Rekor that a verification searches. Each has its own address and key.

import { numberOption, type OptionSpecs, usageError } from '@myelin/command'
import { type AgentRequest, loadAgentSettings } from './agent/agent-home.ts'
import { anchorOptions, readAnchorOptions } from './audit-anchor-options.ts'

export const shardOptions = {
  ...anchorOptions,
  rekor: {
    ...anchorOptions.rekor,
    repeats: true,
    describes: 'Address of each shard of Rekor v2 that has anchors, the oldest first.',
  },
  'rekor-key': { ...anchorOptions['rekor-key'], repeats: true },
  'rekor-tiles': {
    kind: 'text',
    value: 'URL',
    repeats: true,
    describes: 'Address of the tiles of Rekor (default: api/v2 below --rekor).',
  },
  'rekor-from': {
    kind: 'text',
    value: 'NUMBER',
    repeats: true,
    describes: 'First entry of Rekor to search (default: the newest 100,000).',
  },
} as const satisfies OptionSpecs

const ofEachShard = ['rekor', 'rekor-key', 'rekor-tiles', 'rekor-from'] as const

type Given = Readonly<Record<(typeof ofEachShard)[number], readonly string[]>> & {
  readonly 'timestamp-root': string | undefined
}

export function namesAnchors(options: Given): boolean {
  return (
    options['timestamp-root'] !== undefined || ofEachShard.some((name) => options[name].length > 0)
  )
}

/** As `checkAnchors` takes them. */
export async function readShards(options: Given) {
  const read = async (at: number) => {
    const services = await readAnchorOptions({
      ...options,
      rekor: options.rekor[at],
      'rekor-key': options['rekor-key'][at],
    })
    const from = numberOption('rekor-from', options['rekor-from'][at], {
      min: 0,
      max: Number.MAX_SAFE_INTEGER,
    })
    return { ...services, rekor: { ...services.rekor, tilesUrl: options['rekor-tiles'][at] }, from }
  }
  const count = options.rekor.length
  const newest = await read(count - 1)
  const uneven = ofEachShard.find((name) => ![0, count].includes(options[name].length))
  if (uneven !== undefined)
    throw usageError(`give one --${uneven} for each --rekor, in the same order`)
  const earlier = await Promise.all(options.rekor.slice(0, -1).map((_url, at) => read(at)))
  return { ...newest, earlierShards: earlier.map(({ rekor, from }) => ({ ...rekor, from })) }
}

/** The hosts of other shards in which the agent has noted anchors. The rest of a URL may hold an API key. */
export async function unsearchedShards(
  request: AgentRequest,
  searched: readonly string[],
): Promise<string[]> {
  const { notedAnchorUrls } = await import('@myelin/node/inspection')
  const { home } = await loadAgentSettings(request)
  const plain = (url: string) => URL.parse(url)?.href.replace(/\/+$/, '')
  return (await notedAnchorUrls(home))
    .filter((url) => !searched.map(plain).includes(plain(url)))
    .flatMap((url) => URL.parse(url)?.host ?? [])
}
