// The memory that a new process can get. Under the limit of a cgroup, Node.js counts cached files as used, and
// the files of a model fill that cache.

import { existsSync, readFileSync } from 'node:fs'
import { freemem } from 'node:os'

export function freeMemoryBytes(): number {
  const textOf = (path: string) => (existsSync(path) ? readFileSync(path, 'utf8') : '')
  const group = /^0::(.*)$/m.exec(textOf('/proc/self/cgroup'))?.[1]
  const figures = group === undefined ? '' : textOf(`/sys/fs/cgroup${group}/memory.stat`)
  const cached = figures
    .matchAll(/^(?:in)?active_file (\d+)$/gm)
    .reduce((sum, [, bytes]) => sum + Number(bytes), 0)
  const available = process.availableMemory()
  return Math.max(available, Math.min(available + cached, freemem()))
}
