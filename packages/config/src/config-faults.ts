// Configuration errors. Each says where it is, what is wrong and what would be right. Loading
// collects all errors before it reports any.

import { faultsMax } from './limits.ts'

/** The source of a value. */
export interface Origin {
  readonly kind: 'default' | 'file' | 'environment' | 'flag' | 'code'
  /** The name of the file, variable or flag. Empty for defaults and for values from code. */
  readonly name: string
}

export interface ConfigurationFault {
  /** The setting, such as `log.level`. Empty if the error concerns a whole file. */
  readonly path: string
  readonly problem: string
  /** What a correct value looks like. */
  readonly expected: string
  readonly origin: Origin
  /** Set for the faults that code tells apart. */
  readonly reason?: 'unknown_setting' | 'no_group'
  /** The other user who owns the file. */
  readonly ownerUid?: number | undefined
}

/** Formats a fault as one line: `log.level: "loud" is not allowed; expected one of … (file myelin.toml)`. */
export function describeFault(fault: ConfigurationFault): string {
  const subject = fault.path === '' ? '' : `${fault.path}: `
  return `${subject}${fault.problem}; expected ${fault.expected} (${describeOrigin(fault.origin)})`
}

export function describeOrigin(origin: Origin): string {
  return origin.name === '' ? origin.kind : `${origin.kind} ${origin.name}`
}

/** Collects faults up to a limit and counts the rest. */
export class FaultList {
  readonly #faults: ConfigurationFault[] = []
  #omitted = 0

  get size(): number {
    return this.#faults.length
  }

  /** False if further faults are only counted, so that callers need not work out helpful details for them. */
  get isFull(): boolean {
    return this.#faults.length >= faultsMax
  }

  add(fault: ConfigurationFault): void {
    if (this.isFull) this.omit()
    else this.#faults.push(fault)
  }

  omit(): void {
    this.#omitted += 1
  }

  names(path: string): boolean {
    return this.#faults.some((fault) => fault.path === path)
  }

  finish(origin: Origin): ConfigurationFault[] {
    if (this.#omitted === 0) return this.#faults
    const problem = `${this.#omitted} more errors are not shown`
    return [
      ...this.#faults,
      { path: '', problem, expected: 'the errors above to be corrected first', origin },
    ]
  }
}
