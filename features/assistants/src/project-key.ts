// The identity of a project. No single fact tells a repository from all others: a shallow clone has
// no root commit, a new one has no remote, and a fork has another. So a key is a name for people
// with hashes of all facts that are known, as in `shop#r3f2a9c01d4.u77b0e1c2aa`, and two keys are
// compared by the best facts that both have. Where these decide nothing, the names do, so that
// leases rather conflict. A key without hashes is a bare name.

import { hexEncode, RecentMap, utf8Encode, utf8Length } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { projectBytesMax } from './limits.ts'
import { plainLine, withinBytes } from './plain-text.ts'

export interface ProjectFacts {
  readonly name: string
  /** Other folder names under which a bare name may mean this project. */
  readonly aliases: readonly string[]
  /** Root commits, the oldest first. */
  readonly roots: readonly string[]
  /** Remotes on other machines, as `remoteAddress` returns them. */
  readonly remotes: readonly string[]
  /** Folders on this machine: its own, and that of which it is a clone. */
  readonly places: readonly string[]
  readonly machine: string
  /** False if git has not told all, so that a missing fact proves nothing. */
  readonly isComplete: boolean
}

/** The letter before each hash. */
const kinds = { root: 'r', remote: 'u', tail: 't', place: 'p', machine: 'm', alias: 'n' } as const
type Kind = keyof typeof kinds

interface Project {
  readonly name: string
  readonly marks: readonly string[]
}

const marked = /^(.+)#((?:[a-z][0-9a-f]{10}\.)*[a-z][0-9a-f]{10})$/su
const aliasMarks = new RecentMap<string, string>(256)

export function projectKey(facts: ProjectFacts): string {
  const { roots, remotes, places, machine, isComplete } = facts
  const name = plainLine(facts.name) || 'root'
  const some = (kind: Kind, values: readonly string[], count: number) =>
    [...new Set(values)].slice(0, count).map((value) => markOf(kind, value))
  const aliases = facts.aliases.map(plainLine).filter((alias) => alias !== name)
  const marks = [
    ...some('root', roots, 3),
    ...some('remote', remotes, 2),
    ...some('tail', remotes.map(tailOf), 2),
    ...some(
      'place',
      places.map((place) => `${machine} ${place}`),
      2,
    ),
    ...some('machine', isComplete ? [machine] : [], 1),
    ...some('alias', aliases, 2),
  ].join('.')
  const whole = `${name}#${marks}`
  if (utf8Length(whole) <= projectBytesMax) return whole
  const rest = `#${marks}.${markOf('alias', name)}`
  return withinBytes(name, projectBytesMax - rest.length) + rest
}

/** What people call the project. */
export function projectName(key: string): string {
  return readKey(key).name
}

export function isBareName(key: string): boolean {
  return !marked.test(key)
}

/** False if the key was made while git could not tell all. */
export function isCompleteKey(key: string): boolean {
  return isBareName(key) || readKey(key).marks.some((mark) => mark[0] === kinds.machine)
}

/** Whether two keys may stand for one project. It is not transitive. */
export function isSameProject(one: string, other: string): boolean {
  if (one === other) return true
  const [a, b] = [readKey(one), readKey(other)]
  if (a.marks.length === 0) return isCalled(b, a.name)
  if (b.marks.length === 0) return isCalled(a, b.name)
  const has = ({ marks }: Project, kind: Kind) => marks.some((mark) => mark[0] === kinds[kind])
  const share = (kind: Kind) =>
    a.marks.some((mark) => mark[0] === kinds[kind] && b.marks.includes(mark))
  if (share('root') || share('remote') || share('place')) return true
  if (has(a, 'root') && has(b, 'root')) return false
  if (has(a, 'remote') && has(b, 'remote')) return share('tail')
  const isAlone = (project: Project) => !has(project, 'root') && !has(project, 'remote')
  if (share('machine') && (isAlone(a) || isAlone(b))) return false
  return isCalled(a, b.name) || isCalled(b, a.name)
}

/**
 * The host and path of a remote, the same for https and ssh. User, password, port and query are
 * left out, so no credential is even hashed. Returns undefined for a folder on this machine.
 */
export function remoteAddress(url: string): string | undefined {
  if (/^file:|^[a-z]:[\\/]/i.test(url)) return undefined
  // A password may contain slashes, so everything up to the last @ goes.
  const found =
    /^(?:\w+::)?[a-z][\w+.-]*:\/\/(?:.*@)?([^/]*?)(?::\d*)?(\/[^?#]*)/is.exec(url) ??
    /^(?:[^/]*@)?([^/:]+):([^?#]*)/s.exec(url)
  if (found === null) return undefined
  const [, host = '', path = ''] = found
  const parts = path.replace(/\/?\.git\/*$/, '').split('/')
  return [host, ...parts.filter((part) => !['', '~', '_git'].includes(part))]
    .join('/')
    .toLowerCase()
}

/** Owner and repository stay the same under an alias of ssh, and on a mirror. */
function tailOf(address: string): string {
  return address.split('/').slice(-2).join('/')
}

function isCalled({ name, marks }: Project, called: string): boolean {
  if (name === called) return true
  if (!marks.some((mark) => mark[0] === kinds.alias)) return false
  return marks.includes(aliasMarks.take(called, () => markOf('alias', called)))
}

function readKey(key: string): Project {
  const [, name = key, marks] = marked.exec(key) ?? []
  return { name, marks: marks?.split('.') ?? [] }
}

function markOf(kind: Kind, value: string): string {
  return kinds[kind] + hexEncode(sha256(utf8Encode(`myelin project ${value}`))).slice(0, 10)
}
