// The rows for a cluster of NATS: each way to address it, with a login of its own, for each use.
// The trouble strikes the leader of the stream, on which the balancer has also put all agents.

import { spawnSync } from 'node:child_process'
import { setTimeout as sleep } from 'node:timers/promises'
import { systemClock as clock } from '@myelin/base/system'
import { natsBus } from '@myelin/bridges'
import { NatsDialer, readBrokerAddress } from '@myelin/engines/brokers'
import {
  type NatsLogin,
  natsLogins,
  operatorLogin,
} from '@myelin/fixtures/servers/nats-deployments'
import { eventually } from '@myelin/testkit'
import * as client from '@nats-io/transport-node'
import { bridged } from './bridge-scene.ts'
import type { Cell } from './cell.ts'
import { certificateOf } from './certificates.ts'
import { clusterScene } from './cluster-scene.ts'
import { frozen, killed } from './common-troubles.ts'
import { jobsScene } from './jobs-scene.ts'
import { mailScene } from './mail-scene.ts'
import { balancerPort, clientPorts, NatsCluster } from './nats-cluster.ts'
import type { Row, Scene, Trouble } from './row.ts'
import type { ServerProcess } from './server-process.ts'
import type { Troubled } from './troubled.ts'

interface Form {
  readonly ports: readonly number[]
  login(cell: Cell): NatsLogin
  readonly isAdvertised?: boolean
  /** Only the routes of the server freeze. */
  readonly isPartitioned?: boolean
}

interface Use {
  readonly stream?: string
  scene(cell: Cell, server: Troubled, program: client.NatsConnection): Promise<Scene>
}

const version = String(spawnSync('nats-server', ['--version'], { timeout: 10_000 }).stdout)
const tier = { disk_storage: 200e6, streams: 10, consumer: 100, max_bytes_required: true }
const forms: Readonly<Record<string, Form>> = {
  'balancer, credentials': {
    ports: [balancerPort],
    login: ({ folder }) => operatorLogin(folder, { tiered_limits: { R1: tier, R3: tier } }),
  },
  'advertised, token': {
    ports: [balancerPort],
    isAdvertised: true,
    login: ({ folder }) => natsLogins.token(folder),
  },
  'listed, certificate': { ports: clientPorts, login: certificateLogin },
  'partitioned, nkey': {
    ports: [balancerPort],
    isPartitioned: true,
    login: ({ folder }) => natsLogins.NKey(folder),
  },
}
const uses: Readonly<Record<string, Use>> = {
  mail: { scene: mailScene, stream: 'MYELIN_MAIL' },
  cluster: { scene: clusterScene, stream: 'KV_myelin' },
  jobs: { scene: jobsScene, stream: 'JOBS_myelin_RECORDS' },
  bridge: { scene: bridgeScene },
}

export const natsFailoverRows: readonly Row[] = Object.entries(forms).flatMap(([name, form]) =>
  Object.entries(uses).map(
    ([title, use]): Row => ({
      server: `nats (${name})`,
      use: title,
      version: ['nats-server', '--version'],
      only: form.isPartitioned ? ['frozen'] : ['killed', 'frozen'],
      without: omissionsOf(form, use),
      open: (cell) => open(cell, form, use),
    }),
  ),
)

function omissionsOf({ isPartitioned }: Form, { stream }: Use): NonNullable<Row['without']> {
  const tooOld = 'replicas need nats-server 2.10.29 or later.'
  if (/v2\.\d\./.test(version)) return { frozen: tooOld, ...(!isPartitioned && { killed: tooOld }) }
  return isPartitioned && !stream
    ? { frozen: 'core NATS does not tell a client that its server is cut off.' }
    : {}
}

async function open(cell: Cell, form: Form, { scene, stream }: Use): Promise<Scene> {
  const { settings, query } = form.login(cell)
  const urlOf = (ports: readonly number[]): string =>
    `${query.includes('cert=') ? 'tls' : 'nats'}://${ports.map((port) => `127.0.0.1:${port}`)}?${query}`
  const cluster = new NatsCluster()
  await cluster.start(cell, settings, form.isAdvertised ?? false)
  const dial = async (port: number) =>
    new NatsDialer({ client, clock, address: await readBrokerAddress(urlOf([port])) }).dial()
  const programs = await Promise.all(clientPorts.map(dial))
  let victim = 0
  const witness = () => programs[(victim + 1) % programs.length] as client.NatsConnection
  const probe = { name: 'probe', num_replicas: 3, max_bytes: 1024 }
  await eventually(() => leaderAfter(witness(), 'CREATE.probe', probe), { what: 'the cluster' })
  const leader = () => leaderAfter(witness(), `INFO.${stream ?? probe.name}`)
  const hasMoved = async (): Promise<boolean> => ![undefined, `n${victim}`].includes(await leader())
  const strike = (): Trouble =>
    form.isPartitioned
      ? { begin: () => cluster.isolate(victim), isReal: hasMoved, end: () => cluster.heal() }
      : (cell.trouble === 'killed' ? killed : frozen)(cluster.servers[victim] as ServerProcess)
  const trouble: Trouble = {
    begin: async () => {
      if (stream) victim = Number((await eventually(leader)).slice(1))
      cluster.pin(victim)
      await sleep(2000)
      cluster.pin(undefined)
      await strike().begin()
    },
    failover: async () => stream && (await eventually(hasMoved, { what: 'a new leader' })),
    isReal: () => strike().isReal(),
    end: () => strike().end(),
  }
  return await scene(cell, { url: urlOf(form.ports), named: /NATS/, trouble }, witness())
}

/** Makes a call about a stream, and returns the name of its leader. */
function leaderAfter(
  program: client.NatsConnection,
  call: string,
  body: object = {},
): Promise<string | undefined> {
  return program.request(`$JS.API.STREAM.${call}`, JSON.stringify(body), { timeout: 500 }).then(
    (answer) => answer.json<{ cluster?: { leader?: string } }>().cluster?.leader,
    () => undefined,
  )
}

/** A piece of work is a request of a program at another server, which a peer answers. */
async function bridgeScene(
  cell: Cell,
  server: Troubled,
  program: client.NatsConnection,
): Promise<Scene> {
  const { handled } = await bridged(cell, server.url, natsBus)
  return {
    ...server,
    work: async (id) => {
      const answer = await program.request('myelin.to.bob.data', id, { timeout: 1000 })
      if (answer.string() !== id) throw new Error(answer.headers?.get('Nats-Service-Error'))
    },
    missing: (ids) => ids.filter((id) => !handled.has(id)),
  }
}

function certificateLogin(cell: Cell): NatsLogin {
  const { caFile, certificateFile, keyFile } = certificateOf(cell)
  const files = `cert_file: "${certificateFile}", key_file: "${keyFile}", ca_file: "${caFile}"`
  return {
    settings: `tls { ${files}, verify: true, timeout: 10 }`,
    query: `cert=${certificateFile}&key=${keyFile}`,
  }
}
