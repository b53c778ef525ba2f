// Forms a mesh with bounded views through three hubs, and lets members come and go while others
// publish and look up. Half way through, a hub restarts and a certificate is revoked.

import { tagOf, topicId } from '@myelin/overlay'
import { Simulation } from '@myelin/testkit'
import { percentile } from '../../bench/harness.ts'
import { openAuthority } from './authority.ts'
import type { SimulatedMember } from './member.ts'
import { type Publication, SimulatedMesh } from './mesh.ts'

export interface ChurnOptions {
  readonly members: number
  readonly minutes: number
  readonly seed: number
  /** The share of the members that is replaced each minute, and the share behind a NAT. */
  readonly churn: number
  readonly behindNat: number
}

export type ChurnFigures = Readonly<Record<string, number>>

/** The share of the members that subscribes to each topic, or their number. */
const topics = { most: 0.5, some: 0.02, few: 10 } as const
/** One publication in ten is a broadcast. */
const turns = [undefined, 'few', 'some', 'few', 'some', 'most', 'few', 'some', 'few', 'some']
const joinsPerSecond = 100
const [formingMsMax, settlingMs] = [900_000, 60_000]
/** How long the last publications and lookups get, in ms. */
const drainMs = 20_000

export async function measureChurn(options: ChurnOptions): Promise<ChurnFigures> {
  const { members, minutes, seed, churn } = options
  const simulation = new Simulation({ seed })
  const authority = await openAuthority(simulation.wallMs)
  const mesh = new SimulatedMesh(simulation, authority.anchor)
  const everyone = [...form(mesh, options)]
  const secondsToForm = Math.round((simulation.nowMs - settlingMs) / 1000)
  const bytesToJoin = sum(everyone.map(({ bytes }) => bytes)) / members
  let [due, sessionsMax, hub] = [0, 0, { sessionsMax: 0, restarted: mesh.hubs[0] }]
  const seconds = minutes * 60
  for (let second = 0; second < seconds; second += 1) {
    for (due += (members * churn) / 60; due >= 1; due -= 1) everyone.push(replaceOne(mesh, options))
    work(mesh, second)
    if (second === Math.floor(seconds / 2)) {
      hub = { sessionsMax: 0, restarted: restartHub(mesh) }
      everyone.push(hub.restarted as SimulatedMember)
      const { verifier, revocations } = mesh.random.pick(mesh.settled)
      verifier.updateCrl(authority.list)
      revocations.changed()
    }
    simulation.advanceAtOnce(1000)
    hub.sessionsMax = Math.max(hub.sessionsMax, hub.restarted?.sessions.size ?? 0)
    if (second % 10 === 0)
      sessionsMax = Math.max(
        sessionsMax,
        most(mesh, (one) => one.sessions.size),
      )
  }
  simulation.advanceAtOnce(drainMs)
  const bytes = sum(everyone.map((member) => member.bytes)) - bytesToJoin * members
  const unrevoked = mesh.living.filter(({ verifier }) => !authority.isRevokedAt(verifier))
  const held = ({ membership }: SimulatedMember) => sum(Object.values(membership.sizes))
  return {
    members: mesh.living.length,
    secondsToForm,
    replaced: everyone.length - members - 1,
    ...publicationFigures(mesh.publications),
    ...lookupFigures(mesh),
    membersWithoutRevocation: unrevoked.length,
    bytesToJoin: Math.round(bytesToJoin),
    bytesPerSecond: Math.round(bytes / members / (seconds + drainMs / 1000)),
    sessionsMean: sum(mesh.living.map(({ sessions }) => sessions.size)) / members,
    sessionsMax,
    sessionsOfRestartedHubMax: hub.sessionsMax,
    presencesMean: sum(mesh.living.map(held)) / members,
    presencesMax: most(mesh, held),
  }
}

function form(mesh: SimulatedMesh, options: ChurnOptions): readonly SimulatedMember[] {
  mesh.startHubs(3)
  while (mesh.living.length < options.members) {
    join(mesh, options)
    mesh.simulation.advanceAtOnce(1000 / joinsPerSecond)
  }
  // Hubs that are full turn newcomers away, which try again.
  const isOutside = ({ membership }: SimulatedMember) => membership.neighbours().length === 0
  while (mesh.living.some(isOutside) && mesh.simulation.nowMs < formingMsMax)
    mesh.simulation.advanceAtOnce(1000)
  mesh.simulation.advanceAtOnce(settlingMs)
  return mesh.living
}

function join(mesh: SimulatedMesh, { members, behindNat }: ChurnOptions): SimulatedMember {
  const member = mesh.join({ isBehindNat: mesh.random.chance(behindNat) })
  for (const [topic, size] of Object.entries(topics))
    if (mesh.random.chance(size < 1 ? size : size / members))
      member.subscribe(tagOf(topicId(topic)))
  return member
}

/** A third each says goodbye, is killed, or loses power. */
function replaceOne(mesh: SimulatedMesh, options: ChurnOptions): SimulatedMember {
  const { random } = mesh
  const gone = random.pick(mesh.living.filter((member) => !mesh.hubs.includes(member)))
  mesh.stop(gone, random.pick(['left', 'killed', 'powerless'] as const))
  return join(mesh, options)
}

function restartHub(mesh: SimulatedMesh): SimulatedMember {
  const old = mesh.hubs.shift() as SimulatedMember
  mesh.stop(old, 'killed')
  mesh.simulation.advanceAtOnce(2000)
  const hub = mesh.join({ name: old.name, keys: old.keys })
  mesh.hubs.push(hub)
  return hub
}

function work(mesh: SimulatedMesh, second: number): void {
  const { random, settled } = mesh
  for (const kind of ['id', 'name'] as const) {
    const [from, wanted] = [random.pick(settled), random.pick(settled)]
    if (from !== wanted) mesh.findMember(from, wanted, kind)
  }
  const [from, topic] = [random.pick(settled), random.pick(Object.keys(topics))]
  if (mesh.subscribers(topic).some((one) => one !== from)) mesh.findSubscribers(from, topic)
  if (second % 2 !== 0) return
  mesh.publish(random.pick(settled), turns[(second / 2) % turns.length])
}

/** A publication succeeds if it has reached every subscriber that was there and has not gone since. */
function publicationFigures(publications: readonly Publication[]): ChurnFigures {
  const missed = ({ missing, sentMs }: Publication) =>
    [...missing].filter(({ stoppedMs }) => stoppedMs > sentMs + drainMs).length
  const whole = publications.filter((one) => missed(one) === 0)
  return {
    publications: publications.length,
    publicationsSucceeded: whole.length / publications.length,
    deliveries: sum(publications.map(({ audience }) => audience)),
    deliveriesMissed: sum(publications.map(missed)),
    publicationMsMedian: quantile(
      whole.map(({ lastMs, sentMs }) => lastMs - sentMs),
      0.5,
    ),
  }
}

/** A lookup succeeds if it has the right result within ten seconds, which is how long a call waits for a name. */
function lookupFigures({ lookups }: SimulatedMesh): ChurnFigures {
  const counted = lookups.filter(({ members, startMs }) =>
    members.every(({ stoppedMs }) => stoppedMs > startMs + 10_000),
  )
  const times = counted.flatMap(({ tookMs = Infinity }) => (tookMs <= 10_000 ? [tookMs] : []))
  return {
    lookups: counted.length,
    lookupsSucceeded: times.length / counted.length,
    lookupMsMedian: quantile(times, 0.5),
    lookupMsP99: quantile(times, 0.99),
  }
}

function most({ living }: SimulatedMesh, of: (member: SimulatedMember) => number): number {
  return living.reduce((max, member) => Math.max(max, of(member)), 0)
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0)
}

function quantile(values: readonly number[], share: number): number {
  return Math.round(percentile(values, share))
}
