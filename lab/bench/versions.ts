// The versions of the other software that takes part in a run, found by the names of its rows.

import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { findProgram } from './rivals/rivals.ts'

type Probe = (name: string) => string | undefined

const versionPattern = /\d+\.\d+(?:\.\d+)?/

/** Which software stands behind a rival with such a name. */
const software: readonly (readonly [rival: RegExp, name: string, probe: Probe])[] = [
  [/nats|jetstream/i, 'nats-server', ofProgram],
  [/^nats$|nats\.js|jetstream/i, '@nats-io/transport-node', ofPackage],
  [/jetstream/i, '@nats-io/jetstream', ofPackage],
  [/nats bench/i, 'nats', ofProgram],
  [/nats-py/i, 'nats-py', ofPython],
  [/^AI SDK/, 'ai', ofPackage],
  [/bullmq/i, 'bullmq', ofPackage],
  [/bullmq/i, 'redis-server', ofProgram],
  [/dbos/i, '@dbos-inc/dbos-sdk', ofPackage],
  [/dbos/i, 'postgres', ofProgram],
  [/zeromq/i, 'zeromq', ofPackage],
  [/pyzmq/i, 'pyzmq', ofPython],
  [/^slim/i, 'slim-bindings', ofPython],
  [/zenoh/i, 'eclipse-zenoh', ofPython],
  [/etcd/i, 'etcd', ofProgram],
  [/libp2p/i, 'libp2p', ofPackage],
  [/node-seal/i, 'node-seal', ofPackage],
  [/bbs-signatures/i, '@digitalbazaar/bbs-signatures', ofPackage],
  [/^ws$/i, 'ws', ofPackage],
  [/grpc/i, '@grpc/grpc-js', ofPackage],
  [/automerge/i, '@automerge/automerge', ofPackage],
  [/loro/i, 'loro-crdt', ofPackage],
  [/yjs/i, 'yjs', ofPackage],
  [/o1js/i, 'o1js', ofPackage],
  [/numpy|flower/i, 'numpy', ofPython],
  [/flower/i, 'flwr', ofPython],
]

/** False for rivals that are a part of Myelin or of Node.js. */
export function isOtherSoftware(rival: string): boolean {
  return software.some(([pattern]) => pattern.test(rival))
}

export function versionsOf(rivals: readonly string[]): Record<string, string> {
  const used = software.filter(([pattern]) => rivals.some((rival) => pattern.test(rival)))
  return Object.fromEntries(used.map(([, name, probe]) => [name, probe(name) ?? 'unknown']))
}

function ofPackage(name: string): string | undefined {
  const path = ['rivals', '../..']
    .map((folder) => join(import.meta.dirname, folder, 'node_modules', name, 'package.json'))
    .find((candidate) => existsSync(candidate))
  return path && (JSON.parse(readFileSync(path, 'utf8')) as { readonly version: string }).version
}

function ofProgram(name: string): string | undefined {
  return versionFrom(findProgram(name) ?? name, ['--version'])
}

function ofPython(name: string): string | undefined {
  const program = 'import importlib.metadata as m, sys; sys.stdout.write(m.version(sys.argv[1]))'
  return versionFrom('python3', ['-c', program, name])
}

function versionFrom(program: string, words: readonly string[]): string | undefined {
  const { status, stdout, stderr } = spawnSync(program, words, {
    encoding: 'utf8',
    timeout: 10_000,
  })
  return status === 0 ? versionPattern.exec(stdout + stderr)?.[0] : undefined
}
