// NATS as others operate it: accounts with limits, each kind of login, and clusters.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { eventually, freePort } from '@myelin/testkit'
import { connect, nkeys } from '@nats-io/transport-node'
import { natsServer, type Server } from './servers.ts'

type KeyPair = ReturnType<typeof nkeys.createUser>

export interface NatsLogin {
  /** Lines of the server's configuration. */
  readonly settings: string
  /** The parameter of the address. */
  readonly query: string
}

/** Each call makes a new secret, and writes it over the last one in the folder. */
export const natsLogins: Readonly<
  Record<'token' | 'NKey' | 'credentials file', (folder: string) => NatsLogin>
> = {
  token: (folder) => {
    const token = crypto.randomUUID()
    return {
      settings: `authorization { token: "${token}", timeout: 10 }`,
      query: fileOf(folder, 'token-file', token),
    }
  },
  NKey: (folder) => {
    const user = nkeys.createUser()
    const settings = `authorization { users: [{ nkey: ${user.getPublicKey()} }], timeout: 10 }`
    return { settings, query: fileOf(folder, 'nkey-file', seedOf(user)) }
  },
  'credentials file': (folder) =>
    operatorLogin(folder, { disk_storage: -1, mem_storage: -1, streams: -1, consumer: -1 }),
}

/** An operator that has signed an account with these limits, which has signed a user (NATS ADR-14). */
export function operatorLogin(folder: string, jetStream: object): NatsLogin {
  const [operator, user] = [nkeys.createOperator(), nkeys.createUser()]
  const [system, account] = [nkeys.createAccount(), nkeys.createAccount()]
  const unlimited = { subs: -1, data: -1, payload: -1 }
  const entryOf = (keys: KeyPair, more: object): string => {
    const limits = { ...unlimited, conn: -1, imports: -1, exports: -1, wildcards: true, ...more }
    return `${keys.getPublicKey()}: "${jwtOf(operator, keys, { type: 'account', limits })}"`
  }
  const settings = `operator: "${jwtOf(operator, operator, { type: 'operator' })}"
    system_account: ${system.getPublicKey()}
    resolver: MEMORY
    resolver_preload { ${entryOf(system, {})}, ${entryOf(account, jetStream)} }`
  const block = (name: string, text: string): string =>
    `-----BEGIN ${name}-----\n${text}\n------END ${name}------\n\n`
  const creds =
    block('NATS USER JWT', jwtOf(account, user, { type: 'user', ...unlimited })) +
    block('USER NKEY SEED', seedOf(user))
  return { settings, query: fileOf(folder, 'creds-file', creds) }
}

/** The configuration that puts clients without a login into an account with these settings. */
export function natsAccount(settings: string): string {
  return `accounts { SWARM { ${settings}, users: [{ user: a, password: b }] } }\nno_auth_user: a`
}

/** Servers that do not advertise each other. Resolves when they have a leader. */
export async function natsCluster(
  stack: AsyncDisposableStack,
  count: number,
): Promise<[Server, ...Server[]]> {
  const ports: number[] = []
  while (ports.length < count) ports.push(await freePort())
  const routes = ports.map((port) => `"nats://127.0.0.1:${port}"`)
  const start = async (port: number): Promise<Server> => {
    const cluster = `name: c, no_advertise: true, listen: "127.0.0.1:${port}", routes: [${routes}]`
    return stack.use(await natsServer(undefined, `server_name: n${port}\ncluster { ${cluster} }`))
  }
  const servers = (await Promise.all(ports.map(start))) as [Server, ...Server[]]
  const probe = { name: 'probe', num_replicas: count }
  await eventually(() => natsApi(servers[0].url, 'STREAM.CREATE.probe', probe).catch(() => false))
  return servers
}

export async function natsApi<Answer>(
  url: string,
  call: string,
  body: object = {},
): Promise<Answer> {
  const connection = await connect({ servers: url, reconnect: false, timeout: 3000 })
  try {
    const message = await connection.request(`$JS.API.${call}`, JSON.stringify(body), {
      timeout: 3000,
    })
    if ('error' in message.json<object>()) throw new Error(message.string())
    return message.json()
  } finally {
    await connection.close()
  }
}

function jwtOf(issuer: KeyPair, subject: KeyPair, nats: object): string {
  const claims = {
    iss: issuer.getPublicKey(),
    sub: subject.getPublicKey(),
    iat: 1,
    nats: { ...nats, version: 2 },
  }
  const signed = [{ typ: 'JWT', alg: 'ed25519-nkey' }, claims]
    .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
    .join('.')
  return `${signed}.${Buffer.from(issuer.sign(Buffer.from(signed))).toString('base64url')}`
}

function seedOf(keys: KeyPair): string {
  return Buffer.from(keys.getSeed()).toString()
}

function fileOf(folder: string, parameter: string, text: string): string {
  writeFileSync(join(folder, parameter), `${text}\n`, { mode: 0o600 })
  return `${parameter}=${join(folder, parameter)}`
}
