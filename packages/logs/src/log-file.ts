// A log file that is rotated by size. `agent.log` is the current file, `agent.log.1` the previous
// one, up to `agent.log.(maxFiles - 1)`. Lines are written synchronously, so everything logged
// before a crash is in the file, and the order is kept without a queue.

import {
  closeSync,
  fstatSync,
  ftruncateSync,
  mkdirSync,
  openSync,
  renameSync,
  rmSync,
  truncateSync,
  writeSync,
} from 'node:fs'
import { dirname } from 'node:path'
import { isError } from '@myelin/base'
import type { LogSink } from './log-sink.ts'

export interface RotatingFileOptions {
  readonly path: string
  /** The file is rotated before a line would exceed this size. A longer line gets a file of its own. */
  readonly maxBytes: number
  /** Number of files, including the current one. */
  readonly maxFiles: number
  /**
   * Called once when the file cannot be written, and again only after a successful write in between.
   * By default, it prints one line to the standard error.
   */
  readonly onFailure?: (message: string) => void
}

export interface RotatingFile extends LogSink {
  /** Number of lines that were lost because the file could not be written. */
  readonly linesLost: number
}

/** Opens the file at the first line, and creates its folder (0700) and the file (0600). Never throws. */
export function rotatingFile(options: RotatingFileOptions): RotatingFile {
  return new FileSink(options)
}

class FileSink implements RotatingFile {
  readonly hasColour = false
  readonly #options: RotatingFileOptions
  #descriptor: number | undefined
  #size = 0
  #linesLost = 0
  #isFailing = false
  #isClosed = false

  constructor(options: RotatingFileOptions) {
    this.#options = options
  }

  get linesLost(): number {
    return this.#linesLost
  }

  write(lines: string): void {
    if (this.#isClosed) return
    try {
      this.#append(Buffer.from(lines))
      this.#isFailing = false
    } catch (error) {
      this.#fail(error)
    }
  }

  close(): void {
    this.#isClosed = true
    try {
      this.#shut()
    } catch {
      // The lines were written; only closing the file has failed.
    }
  }

  #append(bytes: Uint8Array): void {
    const { path, maxBytes, maxFiles } = this.#options
    let descriptor = this.#descriptor ?? this.#open()
    if (this.#size > 0 && this.#size + bytes.length > maxBytes) {
      this.#shut()
      shiftFiles(path, maxFiles)
      descriptor = this.#open()
    }
    try {
      for (let offset = 0; offset < bytes.length; ) offset += writeSync(descriptor, bytes, offset)
    } catch (error) {
      // An incomplete line would also spoil the next one.
      ftruncateSync(descriptor, this.#size)
      throw error
    }
    this.#size += bytes.length
  }

  #open(): number {
    const { path } = this.#options
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
    const descriptor = openSync(path, 'a', 0o600)
    this.#descriptor = descriptor
    this.#size = fstatSync(descriptor).size
    return descriptor
  }

  #shut(): void {
    const descriptor = this.#descriptor
    if (descriptor === undefined) return
    this.#descriptor = undefined
    closeSync(descriptor)
  }

  #fail(error: unknown): void {
    this.#linesLost += 1
    try {
      // Whatever is wrong with the open file, the next line opens it again.
      this.#shut()
      if (this.#isFailing) return
      this.#isFailing = true
      const { path, onFailure = tellStandardError } = this.#options
      const reason = isError(error) ? error.message : String(error)
      onFailure(
        `cannot write the log file ${path} (${reason}); check log.file, its folder and the disk`,
      )
    } catch {
      // If reporting the failure fails too, there is nowhere left to report it.
    }
  }
}

function tellStandardError(message: string): void {
  process.stderr.write(`${message}\n`)
}

/** Deletes the oldest file, renames each other one to the next number, and the current one to `.1`. */
function shiftFiles(path: string, maxFiles: number): void {
  if (maxFiles <= 1) {
    truncateSync(path)
    return
  }
  rmSync(`${path}.${maxFiles - 1}`, { force: true })
  for (let index = maxFiles - 2; index >= 0; index -= 1) {
    const from = index === 0 ? path : `${path}.${index}`
    try {
      renameSync(from, `${path}.${index + 1}`)
    } catch (error) {
      // Gaps are normal: during the first rotations, or if files were deleted.
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
    }
  }
}
