// What the processes of a storm know of each other: a file in their folder, which the driver renews as the storm goes on.

import { readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { AgentId } from '@myelin/identity'

export interface StormActor {
  readonly name: string
  readonly agent: AgentId
  readonly home: string
  /** 0: another one in each life. */
  readonly port: number
}

export interface StormScene {
  readonly agents: readonly StormActor[]
  readonly relay: StormActor
  /** The broker. */
  readonly engine: string
  /** The agents use no feature, and there is no operator. */
  readonly isMailOnly?: boolean
  /** The elder writes a heap snapshot after each third of the storm. */
  readonly hasSnapshots?: boolean
  /** Multiplies the rates of mail, items, guests and commands. The weather stays as it is. */
  readonly pace: number
  /** How many mails each agent has to send by now. */
  readonly mailsDue: number
  readonly startMs: number
  /** From then on the weather is calm, and no new mail begins. */
  readonly calmMs: number
}

/** The times of a storm that waits for its agents to meet. */
export const notYetMs = Number.MAX_SAFE_INTEGER

/** Who does what. */
export const roles = {
  /** It lives through all of it, founds the vault and is the admin of the group. */
  elder: 'agent-1',
  /** It carries the private dark domain, and issues ticket keys. */
  host: 'agent-2',
  callers: ['agent-1', 'agent-3'] as readonly string[],
  /** Their machines are lost and restored, in turn. */
  unlucky: ['agent-2', 'agent-3'] as readonly string[],
  /** They begin with the released version. */
  old: ['agent-3', 'relay', 'agent-4'] as readonly string[],
  /** A restored member stays out, and four members can do without one. */
  register: ['agent-1', 'agent-2', 'agent-4', 'relay'] as readonly string[],
  /** People type commands at it. */
  busy: 'agent-4',
} as const

/** The name of the vault, the group, the queue and the private domain. */
export const sharedName = 'storm'

/** A pause between two pieces of work, at the pace of the storm. */
export function pacedMs({ pace }: StormScene, ms: number): number {
  return ms / pace
}

/** To whom an agent sends its mail of that number. */
export function recipientOf({ agents }: StormScene, from: string, number: number): StormActor {
  const others = agents.filter(({ name }) => name !== from)
  return others[number % others.length] as StormActor
}

export function addressOf({ agent, port }: StormActor): string {
  return `/ip4/127.0.0.1/tcp/${port}/p2p/${agent}`
}

const fileOf = (folder: string) => join(folder, 'scene.json')

export function writeStorm(folder: string, scene: StormScene): void {
  const path = fileOf(folder)
  writeFileSync(`${path}.new`, JSON.stringify(scene))
  renameSync(`${path}.new`, path)
}

export function readStorm(folder: string): StormScene {
  return JSON.parse(readFileSync(fileOf(folder), 'utf8')) as StormScene
}
