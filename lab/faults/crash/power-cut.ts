// What a power cut does to a disk: an ext4 image that stops in the middle (EXT4_IOC_SHUTDOWN without flushing its
// journal), so that whatever was not synced is gone. Needs root, loop devices, mkfs.ext4 and python3.

import { type ChildProcess, execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

/** `_IOR('X', 125, __u32)` with EXT4_GOING_FLAGS_NOLOGFLUSH, right after SIGKILL for the writer. */
const shutdown = `
import fcntl, os, signal, struct, sys
disk = os.open(sys.argv[1], os.O_RDONLY)
for writer in sys.argv[2:]:
    os.kill(int(writer), signal.SIGKILL)
fcntl.ioctl(disk, 0x8004587d, struct.pack('I', 2))
`
const python = process.env.PYTHON ?? 'python3'

export class CutDisk implements Disposable {
  /** Where the file system is mounted. */
  readonly folder: string
  readonly #place: string
  #image: string

  /** Throws where this machine cannot: the message says what is missing. */
  constructor(bytes = 128 * 1024 * 1024) {
    this.#place = mkdtempSync(join(tmpdir(), 'myelin-cut-'))
    this.#image = join(this.#place, 'image')
    this.folder = join(this.#place, 'disk')
    try {
      mkdirSync(this.folder)
      writeFileSync(this.#image, '')
      truncateSync(this.#image, bytes)
      run('mkfs.ext4', '-q', this.#image)
      this.#mount()
    } catch (error) {
      rmSync(this.#place, { recursive: true })
      throw error
    }
  }

  /**
   * The disk ends now, and so does the process that writes to it: what was not synced is lost. The
   * writer must not outlive the disk, because ext4 can report success for a sync that its shutdown
   * has interrupted.
   */
  cut(writer?: ChildProcess): void {
    const isAlive = writer?.exitCode === null && writer.signalCode === null
    run(python, '-c', shutdown, this.folder, ...(isAlive ? [`${writer.pid}`] : []))
  }

  /** What a machine finds when it starts again. Nobody may have files open. */
  restart(): void {
    run('umount', this.folder)
    // A new image: the kernel keeps the dead file system of the old one for as long as any mount namespace has it.
    const next = `${this.#image}+`
    run('cp', '--sparse=always', this.#image, next)
    rmSync(this.#image)
    this.#image = next
    this.#mount()
  }

  [Symbol.dispose](): void {
    run('umount', this.folder)
    rmSync(this.#place, { recursive: true })
  }

  #mount(): void {
    run('mount', '-o', 'loop', this.#image, this.folder)
  }
}

/** Why this machine cannot cut a disk; false where it can. */
export function cutIsImpossible(): string | false {
  try {
    using disk = new CutDisk(16 * 1024 * 1024)
    disk.cut()
    return false
  } catch (error) {
    const [line = ''] = String(error).split('\n')
    return `no disk can be cut here (root, loop devices, mkfs.ext4 and python3 are needed): ${line}`
  }
}

function run(command: string, ...words: readonly string[]): void {
  execFileSync(command, words, { stdio: ['ignore', 'pipe', 'pipe'] })
}
