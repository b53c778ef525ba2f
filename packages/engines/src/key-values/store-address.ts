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
}

export type StoreScheme = 'etcd' | 'etcds' | 'nats' | 'tls' | 'memory' | 'redis' | 'rediss'

const form =
  /^(etcds?|nats|tls|memory|rediss?):\/\/(?:([^/?]*)@)?([^/?@]+)(?:\/([A-Za-z0-9_-]*))?(?:\?(.*))?$/
const files = ['ca', 'cert', 'key', 'password-file'] as const
const defaultName = 'myelin'
const defaultPorts: Readonly<Record<StoreScheme, string>> = {
  ...{ etcd: ':2379', etcds: ':2379', nats: ':4222', tls: ':4222', memory: '' },
  ...{ redis: ':6379', rediss: ':6379' },
}

/** Throws `ENGINE_OPTION` for an address that cannot be read. The message does not repeat it. */
export async function readStoreAddress(text: string): Promise<StoreAddress> {
  const mend = 'write etcd://host:2379 or nats://host:4222; TLS is etcds:// or tls://'
  return await read(text, /^(?:etcds?|nats|tls|memory):/, mend)
}

/** The same for a broker. Redis has one host. */
export async function readBrokerAddress(text: string): Promise<StoreAddress> {
  const mend = 'write redis://host:6379 or nats://host:4222; TLS is rediss:// or tls://'
  const address = await read(text, /^(?:rediss?|nats|tls):/, mend)
  const { scheme, hosts, ca, cert } = address
  if (scheme.startsWith('redis') && hosts.length > 1) throw invalid('name one server of Redis')
  if ((scheme === 'redis' || scheme === 'nats') && (ca ?? cert) !== undefined)
    throw invalid('certificates need TLS, so write rediss:// or tls://')
  return address
}

async function read(text: string, schemes: RegExp, mend: string): Promise<StoreAddress> {
  const [, scheme, login = '', hosts = '', name, query = ''] = form.exec(text) ?? []
  if (scheme === undefined || !schemes.test(text)) throw invalid(mend)
  const options = new URLSearchParams(query)
  const unknown = [...options.keys()].find((key) => !files.includes(key as (typeof files)[number]))
  if (unknown !== undefined) throw invalid(`after the question mark, use ${files.join(', ')}`)
  const contents = new Map<string, string>()
  for (const option of files) {
    const path = options.get(option)
    if (path !== null) contents.set(option, await readOption(option, path))
  }
  const [user = '', ...secret] = login.split(':')
  const port = defaultPorts[scheme as StoreScheme]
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
  }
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
