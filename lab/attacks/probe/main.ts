// Tries to tell agents behind a web site from a browser and from a plain site, on loopback. It fails if a test
// rejects "both are alike" at 0.001, or if it does not notice a difference that was put there on purpose.
//
//   npm run lab -- probe hellos [COUNT]   ClientHellos of an agent beside those of the installed Chromium
//   npm run lab -- probe times [COUNT]    how long a site takes to answer, with and without an agent

import { randomInt } from 'node:crypto'
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemClock as clock, memoryStore, systemRandom as random } from '@myelin/base/system'
import { Authority } from '@myelin/fixtures/certificates/certificates'
import {
  guessedTicket,
  type Probe,
  probeClassic,
  probeModern,
  siteAlone,
} from '@myelin/fixtures/htx/site-probes'
import { HtxKeys } from '../../../features/htx/src/feature/htx-keys.ts'
import { HtxTransport } from '../../../features/htx/src/feature/htx-transport.ts'
import { median } from '../../bench/harness.ts'
import { hellosOfAgent, hellosOfChromium, traits } from './hellos.ts'
import { sameKinds, sameMeasures } from './statistics.ts'

const level = 0.001
const [what, countText = '1000'] = process.argv.slice(2)
const count = Number(countText)
const keys = new HtxKeys({
  store: memoryStore(),
  clock,
  random,
  secret: async () => random.fill(new Uint8Array(32)),
})
const parts = { tls: {}, keys, clock, random }

if (what === 'hellos' && count >= 100) await compareHellos()
else if (what === 'times' && count >= 100) await compareTimes()
else {
  console.error('usage: npm run lab -- probe hellos|times [COUNT, at least 100]')
  process.exitCode = 2
}

async function compareHellos(): Promise<void> {
  const browser = await hellosOfChromium(count)
  const agent = await hellosOfAgent(new HtxTransport(parts), count)
  for (const [name, trait] of Object.entries(traits)) {
    const [theirs, ours] = [browser.map(trait), agent.map(trait)]
    report(
      name,
      sameKinds(theirs, ours),
      `${new Set(theirs).size} values of Chromium, ${new Set(ours).size} of the agent`,
    )
  }
  const older = await hellosOfAgent(new HtxTransport({ ...parts, browser: 'chromium-133' }), 100)
  const length = traits.length as (typeof traits)[string]
  report(
    'control: length with an older template',
    sameKinds(browser.map(length), older.map(length)),
    '',
    { isAlike: false },
  )
}

async function compareTimes(): Promise<void> {
  const authority = new Authority()
  const tls = authority.issue('DNS:localhost', ['ec', '-pkeyopt', 'ec_paramgen_curve:P-256'])
  authority.dispose()
  using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-site-'))
  writeFileSync(join(folder.path, 'index.html'), '<h1>Recipes</h1>')
  await using ours = await new HtxTransport({ ...parts, tls, site: folder.path }).listen(
    '/ip4/127.0.0.1/tcp/0/htx',
    (stream) => stream.destroy(),
  )
  await using alone = await siteAlone(tls, folder.path)
  const [own, plain] = [ours, alone].map(({ addresses }) =>
    Number(addresses[0]?.split('/')[4]),
  ) as [number, number]
  const classic = (headers: string) =>
    `GET / HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n${headers}\r\n`
  const probes: Readonly<Record<string, (port: number) => Promise<Probe>>> = {
    'HTTP/1.1, a page': (port) => probeClassic(port, classic('')),
    'HTTP/1.1, a guessed ticket': (port) =>
      probeClassic(port, classic(`Cookie: __Host-bn=${guessedTicket()}\r\n`)),
    'HTTP/1.1, nonsense': (port) => probeClassic(port, 'nonsense\r\n'),
    'HTTP/2, a page': (port) => probeModern(port, { headers: { ':path': '/' } }),
    'HTTP/2, a guessed ticket': (port) =>
      probeModern(port, { headers: { ':path': `/?bn1=${guessedTicket()}` } }),
    'HTTP/2, one in a form': (port) =>
      probeModern(port, {
        headers: { ':path': '/', ':method': 'POST' },
        body: `bn1=${guessedTicket()}`,
      }),
  }
  for (const [name, probe] of Object.entries(probes)) {
    const [one, other] = await sample([() => probe(own), () => probe(plain)])
    const { distance, p } = sameMeasures(one, other)
    const medians = [one, other].map((times) => Math.round(1000 * median(times)))
    const [withAgent, without] = medians
    const details = `D = ${distance.toFixed(3)}; median ${withAgent} µs with the agent, ${without} µs without`
    report(name, p, details)
  }
  // A prober has no second site, but can compare two requests to one.
  const withCookie = (name: string) =>
    probeClassic(own, classic(`Cookie: ${name}=${guessedTicket()}\r\n`))
  const [named, unnamed] = await sample([
    () => withCookie('__Host-bn'),
    () => withCookie('__Host-id'),
  ])
  report('one site, a guessed ticket beside another cookie', sameMeasures(named, unnamed).p, '')
  const later = named.map((ms) => ms + 0.1)
  report('control: the same, 100 µs later', sameMeasures(later, unnamed).p, '', { isAlike: false })
}

/** In random order, after a tenth as many that warm up. */
async function sample(probes: readonly (() => Promise<Probe>)[]): Promise<[number[], number[]]> {
  const times: [number[], number[]] = [[], []]
  for (let i = -count / 10; i < count; i += 1) {
    const first = randomInt(2)
    for (const at of [first, 1 - first]) {
      const { tookMs } = await (probes[at] as () => Promise<Probe>)()
      if (i >= 0) times[at]?.push(tookMs)
    }
  }
  return times
}

function report(name: string, p: number, details: string, { isAlike = true } = {}): void {
  const isAsExpected = p >= level === isAlike
  if (!isAsExpected) process.exitCode = 1
  const verdict = p >= level ? 'alike    ' : 'different'
  console.log(
    `${isAsExpected ? 'ok    ' : 'FAILED'} ${verdict} p = ${p.toFixed(4)}  ${name}${details && `: ${details}`}`,
  )
}
