// PEM files that other programs renew while the agent runs, as certbot and step do. They are
// checked every 30 seconds and at each reload of the settings. A set is accepted only as a whole:
// if a new certificate still waits for its key, or a file is half written, the old files stay in
// effect.

import { readFileSync } from 'node:fs'
import { type Clock, decodeTextFile, describeError, type Logger, type Timer } from '@myelin/base'
import { fileState } from '@myelin/config'
import type { NodeError } from '@myelin/feature'

/** Paths by the name of the setting, such as `tls.keyFile`. */
export type PemPaths = ReadonlyMap<string, string>

/** Contents by the name of the setting. */
export type PemTexts = ReadonlyMap<string, string>

export interface PemFilesParts {
  readonly paths: PemPaths
  readonly clock: Clock
  readonly logger: Logger
  error(message: string, cause?: unknown): NodeError
  /** Throws an error with the setting and path if the texts are not valid. */
  check(texts: PemTexts): void
  /** Applies texts that have been checked. */
  adopt(texts: PemTexts): void
}

/** A change that is ready. Nothing happens before `adopt`. */
export interface PemRenewal {
  /** The settings whose files have changed. */
  readonly changed: readonly string[]
  adopt(): void
}

const lookMs = 30_000

/** All sets that are open in this process, for `renewedFiles`. */
const open = new Set<PemFiles>()

export class PemFiles implements Disposable {
  readonly #parts: PemFilesParts
  #texts: PemTexts
  #seen = ''
  #timer: Timer | undefined

  /** Reads the files. Throws the error of the parts if a file cannot be read or is not valid. */
  constructor(parts: PemFilesParts) {
    this.#parts = parts
    this.#texts = this.#read()
    parts.check(this.#texts)
    if (parts.paths.size === 0) return
    open.add(this)
    this.#plan()
  }

  get texts(): PemTexts {
    return this.#texts
  }

  get paths(): PemPaths {
    return this.#parts.paths
  }

  /** Returns what has changed since the texts were applied. Throws if the new texts are not valid. */
  renewal(): PemRenewal {
    const texts = this.#read()
    const changed = [...texts.keys()].filter((name) => texts.get(name) !== this.#texts.get(name))
    if (changed.length > 0) this.#parts.check(texts)
    return { changed, adopt: () => this.#adopt(texts, changed) }
  }

  [Symbol.dispose](): void {
    open.delete(this)
    this.#timer?.cancel()
    this.#timer = undefined
  }

  #adopt(texts: PemTexts, changed: readonly string[]): void {
    if (changed.length === 0) return
    this.#parts.adopt(texts)
    this.#texts = texts
    const files = changed.map((name) => nameOf(name, this.paths))
    this.#parts.logger.log('info', 'certificate-files-renewed', { files })
  }

  #read(): PemTexts {
    const { paths, error } = this.#parts
    const texts = new Map<string, string>()
    for (const [name, path] of paths) {
      try {
        const bytes = readFileSync(path)
        // Content that is not text may be DER, for which the check has an error of its own.
        texts.set(name, decodeTextFile(bytes) ?? bytes.toString())
      } catch (cause) {
        throw error(
          `cannot read the file in ${name} (${describeError(cause)}); correct the setting or the file`,
          cause,
        )
      }
    }
    return texts
  }

  #plan(): void {
    this.#timer = this.#parts.clock.setTimer(lookMs, () => {
      this.#look().finally(() => {
        if (this.#timer !== undefined) this.#plan()
      })
    })
  }

  /** Logs an error once, and again only after a file has changed. */
  async #look(): Promise<void> {
    // This comes before the texts, so that a write in between is noticed at the next check.
    const seen = (await Promise.all([...this.paths.values()].map(fileState))).join()
    if (seen === this.#seen || this.#timer === undefined) return
    this.#seen = seen
    try {
      this.renewal().adopt()
    } catch (error) {
      const fields = { error: describeError(error), reason: 'the old ones stay in force' }
      this.#parts.logger.log('error', 'certificate-files-refused', fields)
    }
  }
}

/** The setting with its path, as it appears in errors. */
export function nameOf(setting: string, paths: PemPaths): string {
  const path = paths.get(setting)
  return path === undefined ? setting : `${setting} (${path})`
}

/**
 * Checks the files of these settings again, wherever this process has read them. If all are valid,
 * they are applied. Otherwise this throws and applies none. Returns the settings whose files have
 * changed.
 */
export function renewedFiles(paths: PemPaths): readonly string[] {
  const isNamed = (files: PemFiles) =>
    [...files.paths].every(([name, path]) => paths.get(name) === path)
  const renewals = [...open].filter(isNamed).map((files) => files.renewal())
  for (const renewal of renewals) renewal.adopt()
  return [...new Set(renewals.flatMap(({ changed }) => changed))]
}
