// What a sample can ask for with "Needs:". Such samples run in the full tier alone.
//
//   myelin ca init           a command, which runs first in the folder of the sample
//   reviewer.mjs             a program of the same page, which runs meanwhile
//   the package libp2p       one of the optional packages
//
// The table below has the others.

import { spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { skipWithoutOwnNetwork } from '@myelin/fixtures/samples/installation'
import { root } from '@myelin/fixtures/samples/pages'
import { skipWithoutTool } from '@myelin/testkit'
import type { Terminal } from './terminal.ts'

export interface Need {
  /** Why this machine cannot provide it, or false. */
  skip(): string | false
  provide(terminal: Terminal): Promise<unknown>
}

/** frameworks.e2e.test.ts runs the samples that have it. */
export const frameworkNeed = 'Alice, and a model'

const softHsm = '/usr/lib/softhsm/libsofthsm2.so'

const needs: Readonly<Record<string, Need>> = {
  'a NATS server with JetStream': {
    skip: () => skipWithoutOwnNetwork || skipWithoutTool('nats-server'),
    provide: (terminal) =>
      terminal.run(['nats-server', '-js', '-a', '127.0.0.1', '-sd', 'nats'], ({ stderr }) =>
        stderr.includes('Server is ready'),
      ),
  },
  'a Redis server that syncs each write': {
    skip: () => skipWithoutOwnNetwork || skipWithoutTool('redis-server'),
    provide: (terminal) =>
      terminal.run(
        ['redis-server', '--bind', '127.0.0.1', '--appendonly', 'yes', '--appendfsync', 'always'],
        ({ stdout }) => stdout.includes('Ready to accept connections'),
      ),
  },
  'a running agent': {
    skip: () => false,
    provide: (terminal) =>
      terminal.run(['myelin', 'up', '--listen', '/ip4/127.0.0.1/tcp/0'], ({ stdout, stderr }) =>
        (stdout + stderr).includes('agent-started'),
      ),
  },
  'pycrdt for Python': {
    skip: () => spawnSync('python3', ['-c', 'import pycrdt']).status !== 0 && 'Python lacks pycrdt',
    provide: async () => {},
  },
  'Pydantic for Python': {
    skip: () =>
      spawnSync('python3', ['-c', 'import pydantic']).status !== 0 && 'Python lacks Pydantic',
    provide: async () => {},
  },
  'a key in jobs.key': {
    skip: () => false,
    provide: async ({ folder }) =>
      writeFileSync(join(folder, 'jobs.key'), randomBytes(32).toString('hex'), { mode: 0o600 }),
  },
  'a SoftHSM token "authority", and its PIN in MYELIN_PIN': {
    skip: () =>
      existsSync(softHsm) ? skipWithoutTool('softhsm2-util') : 'SoftHSM is not installed',
    provide: (terminal) => {
      const [tokens, settings] = [
        join(terminal.folder, 'tokens'),
        join(terminal.folder, 'hsm.conf'),
      ]
      mkdirSync(tokens)
      writeFileSync(settings, `directories.tokendir = ${tokens}\n`)
      Object.assign(terminal.environment, { SOFTHSM2_CONF: settings, MYELIN_PIN: '1234' })
      const token = ['--label', 'authority', '--pin', '1234', '--so-pin', '5678']
      return terminal.run(['softhsm2-util', '--init-token', '--free', ...token])
    },
  },
}

export function isKnownNeed(text: string): boolean {
  return text === frameworkNeed || isProgramName(text) || needOf(text) !== undefined
}

export function isProgramName(text: string): boolean {
  return /^[\w-]+\.(?:mjs|py|ts)$/.test(text)
}

export function needOf(text: string): Need | undefined {
  if (text.startsWith('myelin '))
    return { skip: () => false, provide: (terminal) => terminal.run(['sh', '-ec', text]) }
  const name = /^the package (\S+)/.exec(text)?.[1]
  if (name !== undefined && existsSync(join(root, 'node_modules', name)))
    return { skip: () => false, provide: async () => {} }
  return Object.hasOwn(needs, text) ? needs[text] : undefined
}
