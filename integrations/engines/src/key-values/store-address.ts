// The address of a store for keys and values:
//
//   etcd://user@host:2379,host:2379/prefix?password-file=/etc/pass&ca=/etc/ca.pem
//
// Secrets can be in files, so that they are neither in the address nor in the list of processes.

import { readFile } from 'node:fs/promises'
import { EngineError } from '../errors.ts'

export interface StoreAddress {
  readonly scheme: StoreScheme
  /** Host and port of each server. */
  readonly hosts: readonly string[]
  /** What comes before all keys: the prefix in etcd, the bucket in NATS. */
  readonly name: string
  readonly user: string | undefined
  readonly password: string | undefined
  /** Contents of PEM files: the authority that has signed the server's certificate, and our own. */
  readonly ca: string | undefined
  readonly cert: string | undefined
  readonly key: string | undefined
  /** Logins of NATS: a token, the contents of a credentials file, or the seed of an NKey. */
  readonly token?: string | undefined
  readonly creds?: string | undefined
  readonly nkey?: string | undefined
  /** What each new stream of NATS gets. In Redis, so many replicas must have each write. */
  readonly replicas?: number | undefined
  readonly bytesMax?: number | undefined
  /** For Redis: the hosts are sentinels with this login, which know the primary as `group`. */
  readonly sentinel?: Pick<StoreAddress, 'user' | 'password'> & { readonly group: string }
  /** The hosts are nodes of a Redis Cluster. */
  readonly isCluster?: boolean
  /** The user accepts a Redis that may confirm a write before it is on the disk. */
  readonly isRelaxed?: boolean
  /** For NATS: what a program has given beside the address. It comes before `user` and `password`. */
  readonly login?: Partial<Pick<StoreAddress, 'user' | 'password'>>
  /** Reads the files again, since credentials and certificates are renewed. */
  readAgain?(): Promise<StoreAddress>
}

export type StoreScheme = 'etcd' | 'etcds' | 'nats' | 'tls' | 'memory' | 'redis' | 'rediss'

const form =
  /^(etcds?|nats|tls|memory|rediss?):\/\/(?:([^/?]*)@)?([^/?@]+)(?:\/([A-Za-z0-9_-]*))?(?:\?(.*))?$/
const files = ['ca', 'cert', 'key', 'password-file'] as const
const natsFiles = ['token-file', 'creds-file', 'nkey-file'] as const
const natsParameters = [...natsFiles, 'replicas', 'max-bytes'] as const
const sentinelLogin = ['sentinel-user', 'sentinel-password-file'] as const
const redisParameters = ['sentinel', ...sentinelLogin, 'cluster', 'durability', 'replicas'] as const
const sentinelPort = ':26379'
const defaultName = 'myelin'
const defaultPorts: Readonly<Record<StoreScheme, string>> = {
  etcd: ':2379',
  etcds: ':2379',
  nats: ':4222',
  tls: ':4222',
  memory: '',
  redis: ':6379',
  rediss: ':6379',
}

/** Throws `ENGINE_OPTION` for an address that cannot be read. The message does not repeat it. */
export async function readStoreAddress(text: string): Promise<StoreAddress> {
  const mend = 'write etcd://host:2379 or nats://host:4222; TLS is etcds:// or tls://'
  return await read(text, /^(?:etcds?|nats|tls|memory):/, mend)
}

/** The same for a broker. */
export async function readBrokerAddress(text: string): Promise<StoreAddress> {
  const mend = 'write redis://host:6379 or nats://host:4222; TLS is rediss:// or tls://'
  const address = await read(text, /^(?:rediss?|nats|tls):/, mend)
  const { scheme, hosts, name, ca, cert, sentinel, isCluster } = address
  if (scheme.startsWith('redis') && hosts.length > 1 && sentinel === undefined && !isCluster)
    throw invalid('name one server of Redis, or add ?sentinel=NAME or ?cluster=true')
  if (isCluster && Number(name) > 0) throw invalid('a cluster has no databases, so write /NAME')
  if ((scheme === 'redis' || scheme === 'nats') && (ca ?? cert) !== undefined)
    throw invalid('certificates need TLS, so write rediss:// or tls://')
  return address
}

async function read(text: string, schemes: RegExp, mend: string): Promise<StoreAddress> {
  const [, scheme, login = '', hosts = '', name, query = ''] = form.exec(text) ?? []
  if (scheme === undefined || !schemes.test(text)) throw invalid(mend)
  const options = new URLSearchParams(query)
  const isNats = scheme === 'nats' || scheme === 'tls'
  const isRedis = scheme.startsWith('redis')
  const known: readonly string[] = [
    ...files,
    ...(isNats ? natsParameters : []),
    ...(isRedis ? redisParameters : []),
  ]
  if ([...options.keys()].some((key) => !known.includes(key)))
    throw invalid(`after the question mark, use ${known.join(', ')}`)
  const contents = new Map<string, string>()
  for (const option of [...files, ...natsFiles, 'sentinel-password-file']) {
    const path = options.get(option)
    if (path !== null) contents.set(option, await readOption(option, path))
  }
  const [user = '', ...secret] = login.split(':')
  const port = options.has('sentinel') ? sentinelPort : defaultPorts[scheme as StoreScheme]
  return {
    scheme: scheme as StoreScheme,
    hosts: hosts.split(',').map((host) => (/:\d+$/.test(host) ? host : `${host}${port}`)),
    name: name === undefined || name === '' ? defaultName : name,
    user: user === '' ? undefined : decode(user),
    password:
      contents.get('password-file')?.trim() ??
      (secret.length === 0 ? undefined : decode(secret.join(':'))),
    ca: contents.get('ca'),
    cert: contents.get('cert'),
    key: contents.get('key'),
    ...(isNats && natsPartsOf(options, contents)),
    ...(isRedis && redisPartsOf(options, contents)),
    readAgain: () => read(text, schemes, mend),
  }
}

function natsPartsOf(
  options: URLSearchParams,
  contents: ReadonlyMap<string, string>,
): Pick<StoreAddress, 'token' | 'creds' | 'nkey' | 'replicas' | 'bytesMax'> {
  const [token, creds, nkeyFile] = natsFiles.map((option) => contents.get(option)?.trim())
  const seed = /\bSU[A-Z2-7]{56}\b/
  const nkey = seed.exec(nkeyFile ?? '')?.[0]
  if (token === '') throw invalid('the file after token-file= is empty')
  if (nkeyFile !== undefined && nkey === undefined)
    throw invalid('the file after nkey-file= needs the seed of a user, which begins with SU')
  if (creds !== undefined && !(creds.includes('USER JWT') && seed.test(creds)))
    throw invalid('the file after creds-file= needs a JWT and a seed, as from nsc generate creds')
  const size = options.get('max-bytes')
  const [, count, unit = ' '] = /^([1-9]\d*)(?:([KMGT])(?:i?B)?)?$/i.exec(size ?? '') ?? []
  const bytesMax = Number(count) * 1024 ** ' KMGT'.indexOf(unit.toUpperCase())
  if (size !== null && !Number.isSafeInteger(bytesMax))
    throw invalid('max-bytes= takes a size such as 500MB or 2GB')
  return {
    token,
    creds,
    nkey,
    replicas: replicasOf(options),
    bytesMax: size === null ? undefined : bytesMax,
  }
}

function redisPartsOf(
  options: URLSearchParams,
  contents: ReadonlyMap<string, string>,
): Pick<StoreAddress, 'sentinel' | 'isCluster' | 'isRelaxed' | 'replicas'> {
  const {
    sentinel: group,
    'sentinel-user': user,
    cluster,
    durability,
  } = Object.fromEntries(options)
  const password = contents.get('sentinel-password-file')?.trim()
  if (!group && (group ?? user ?? password) !== undefined)
    throw invalid('sentinel= needs the name that the sentinels monitor, such as mymaster')
  if (cluster !== undefined && cluster !== 'true') throw invalid('cluster= takes only true')
  if (cluster && group) throw invalid('write either sentinel= or cluster=')
  if (durability !== undefined && durability !== 'relaxed')
    throw invalid('durability= takes only relaxed')
  return {
    ...(group && { sentinel: { group, user, password } }),
    isCluster: cluster !== undefined,
    isRelaxed: durability !== undefined,
    replicas: replicasOf(options),
  }
}

function replicasOf(options: URLSearchParams): number | undefined {
  const replicas = options.get('replicas')
  if (replicas === null) return undefined
  if (!/^[1-5]$/.test(replicas)) throw invalid('replicas= takes 1 to 5')
  return Number(replicas)
}

/** A password that was not encoded may contain a percent sign. */
function decode(text: string): string {
  try {
    return decodeURIComponent(text)
  } catch {
    return text
  }
}

async function readOption(option: string, path: string): Promise<string> {
  try {
    return await readFile(path, 'utf8')
  } catch (cause) {
    // The path may be the secret itself, written in the wrong place.
    const { code = 'no answer' } = cause as NodeJS.ErrnoException
    throw invalid(`the file after ${option}= cannot be read (${code})`)
  }
}

function invalid(mend: string): EngineError {
  const message = `the address of the store cannot be used: ${mend}`
  return new EngineError('ENGINE_OPTION', message, { kind: 'usage' })
}
