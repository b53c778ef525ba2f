// What the operator of a broker can do to the records and values of jobs.

import { silentLogger } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import { NatsLink, RedisLink, readBrokerAddress } from '@myelin/engines/brokers'
import {
  extensionHeader,
  filingHeader,
  type Message,
  NatsStreams,
} from '../src/brokers/nats-streams.ts'

/** Keys begin with `job.` or `value.`. */
export interface Insides extends AsyncDisposable {
  keys(): Promise<readonly string[]>
  get(key: string): Promise<Buffer>
  put(key: string, value: Buffer): Promise<unknown>
  /** Gives the record of a job this format version. */
  setFormat(key: string, version: number): Promise<unknown>
}

const parts = { clock: systemClock, logger: silentLogger, reset: () => {} }

export async function storedKeys(url: string): Promise<readonly string[]> {
  await using insides = await insidesOf(url)
  return await insides.keys()
}

export async function insidesOf(url: string): Promise<Insides> {
  const address = await readBrokerAddress(url)
  return address.scheme === 'redis'
    ? redisInsides(new RedisLink(address, parts), `${address.name}:jobs:`)
    : natsInsides(new NatsStreams(await NatsLink.load(address, parts), address.name))
}

export async function natsConsumers(url: string): Promise<number> {
  const address = await readBrokerAddress(url)
  await using link = await NatsLink.load(address, parts)
  const streams = new NatsStreams(link, address.name)
  return Number(
    (await streams.api<{ total: number }>(`CONSUMER.NAMES.${streams.nameOf('TICKETS')}`, {}))
      ?.total,
  )
}

/** Adds so many empty records. */
export async function padNatsRecords(url: string, count: number): Promise<void> {
  const address = await readBrokerAddress(url)
  await using link = await NatsLink.load(address, parts)
  const streams = new NatsStreams(link, address.name)
  for (let n = 0; n <= count; n += 1)
    if (n % 1000 === 0 || n === count) await streams.put({ subject: `job.${n}`, body: {} })
    else link.tell(`${streams.prefix}.job.${n}`)
}

function redisInsides(link: RedisLink, prefix: string): Insides {
  const words = async (...command: string[]) => (await link.send<Buffer[]>(command)).map(String)
  const names = async (kind: string) =>
    (await words('KEYS', `${prefix}${kind}:*`)).map((key) => key.slice(-32))
  const placeOf = (key: string) => {
    const [kind, name, field = 'sealed'] = key.split('.')
    return [`${prefix}${kind === 'job' ? 'job' : 'values'}:${name}`, field]
  }
  return {
    keys: async () => {
      const keys = (await names('job')).map((name) => `job.${name}`)
      for (const name of await names('values'))
        for (const field of await words('HKEYS', `${prefix}values:${name}`))
          keys.push(`value.${name}.${field}`)
      return keys
    },
    get: (key) => link.send(['HGET', ...placeOf(key)]),
    put: (key, value) => link.send(['HSET', ...placeOf(key), value]),
    setFormat: (key, version) =>
      link.send(['HSET', ...placeOf(`${key}.extension`), Buffer.of(version)]),
    [Symbol.asyncDispose]: async () => link[Symbol.dispose](),
  }
}

function natsInsides(streams: NatsStreams): Insides {
  const last = async (key: string) =>
    (await streams.last(key.startsWith('job') ? 'RECORDS' : 'VALUES', key)) as Message
  return {
    keys: async () => [
      ...(await streams.subjects('RECORDS', 'job')).map((rest) => `job.${rest}`),
      ...(await streams.subjects('VALUES', 'value')).map((rest) => `value.${rest}`),
    ],
    get: async (key) => (await last(key)).body,
    put: async (key, body) => {
      const name = key.startsWith('job') ? filingHeader : 'Myelin-Chunks'
      const headers = { [name]: (await last(key)).header(name) ?? '' }
      return await streams.put({ subject: key, body, headers })
    },
    setFormat: async (key, version) => {
      const message = await last(key)
      const headers = {
        [filingHeader]: message.header(filingHeader) ?? '',
        [extensionHeader]: Buffer.of(version).toString('base64'),
      }
      return await streams.put({ subject: key, body: message.body, headers })
    },
    [Symbol.asyncDispose]: () => streams.link[Symbol.asyncDispose](),
  }
}
