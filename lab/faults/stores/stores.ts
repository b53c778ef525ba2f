// How three servers of each store are started, with their default timing, and asked how they are.

import { join } from 'node:path'
import { connect } from '@nats-io/transport-node'

export interface Standing {
  /** Whether it has caught up with a majority. */
  readonly isWell: boolean
  /** Whether it orders the writes. */
  readonly leadsValues: boolean
  /** Whether no other server has the values. */
  readonly isOnlyCopy: boolean
}

export interface Store {
  readonly program: string
  readonly scheme: string
  readonly port: number
  /** How long the calls may pause when a leader is lost, in ms. */
  readonly electionMs: number
  words(host: string, hosts: readonly string[], folder: string): readonly string[]
  standing(host: string): Promise<Standing>
  /** Makes the place for the values beforehand, as an operator would. */
  prepare?(host: string, replicas: number): Promise<void>
}

/** How long the calls may pause when any other server is lost, in ms. */
export const pauseMsMax = 5000

const etcd: Store = {
  program: 'etcd',
  scheme: 'etcd',
  port: 2379,
  electionMs: pauseMsMax,
  words: (host, hosts, folder) => {
    const [clients, peers] = [`http://${host}:2379`, `http://${host}:2380`]
    return [
      ...['--name', host, '--data-dir', join(folder, host), '--pre-vote'],
      ...['--listen-client-urls', clients, '--advertise-client-urls', clients],
      ...['--listen-peer-urls', peers, '--initial-advertise-peer-urls', peers],
      ...['--initial-cluster', hosts.map((one) => `${one}=http://${one}:2380`).join(',')],
      ...['--auto-compaction-mode', 'periodic', '--auto-compaction-retention', '30s'],
    ]
  },
  standing: async (host) => {
    await ask(`http://${host}:2379/v3/kv/range`, { key: 'AA==' })
    const { header, leader } = await ask<{ header: { member_id: string }; leader: string }>(
      `http://${host}:2379/v3/maintenance/status`,
      {},
    )
    return { isWell: true, leadsValues: leader === header.member_id, isOnlyCopy: false }
  },
}

interface NatsGroup {
  readonly leader?: string
  readonly replicas?: readonly { readonly current: boolean; readonly active: number }[]
}

interface NatsReport {
  readonly meta_cluster?: NatsGroup
  readonly account_details?: readonly { stream_detail?: readonly { cluster?: NatsGroup }[] }[]
}

const nats: Store = {
  // Its elections begin after 4 to 9 s, which no setting changes, and may need a second attempt.
  program: 'nats-server',
  scheme: 'nats',
  port: 4222,
  electionMs: 25_000,
  words: (host, hosts, folder) => [
    ...['--addr', host, '--http_port', '8222', '--name', nameOf(host)],
    ...['--jetstream', '--store_dir', join(folder, host)],
    ...['--cluster_name', 'trial', '--cluster', `nats://${host}:6222`],
    ...['--routes', hosts.map((one) => `nats://${one}:6222`).join(',')],
  ],
  prepare: async (host, replicas) => {
    const connection = await connect({ servers: host })
    const bucket = { name: 'KV_myelin', subjects: ['$KV.myelin.>'], max_msgs_per_subject: 64 }
    const body = JSON.stringify({ ...bucket, num_replicas: replicas })
    await connection.request('$JS.API.STREAM.CREATE.KV_myelin', body, { timeout: 20_000 })
    await connection.close()
  },
  standing: async (host) => {
    const report = await ask<NatsReport>(`http://${host}:8222/jsz?accounts=true&streams=true`)
    const bucket = report.account_details?.[0]?.stream_detail?.[0]?.cluster
    const leads = (group?: NatsGroup) => group?.leader === nameOf(host)
    const isFollowed = ({ replicas = [] }: NatsGroup = {}) =>
      replicas.length !== 1 && replicas.every(({ current, active }) => current && active < 1.5e9)
    const groups = [report.meta_cluster, ...(bucket ? [bucket] : [])]
    return {
      isWell: groups.every((group) => (leads(group) ? isFollowed(group) : Boolean(group?.leader))),
      leadsValues: leads(bucket),
      isOnlyCopy: leads(bucket) && bucket?.replicas === undefined,
    }
  },
}

export const stores = { etcd, nats } as const

function nameOf(host: string): string {
  return host.replaceAll('.', '-')
}

async function ask<Answer>(url: string, body?: object): Promise<Answer> {
  const post = body && { method: 'POST', body: JSON.stringify(body) }
  const response = await fetch(url, { ...post, signal: AbortSignal.timeout(1000) })
  if (!response.ok) throw new Error(await response.text())
  return (await response.json()) as Answer
}
