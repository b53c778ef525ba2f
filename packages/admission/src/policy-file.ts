// Reads the policy file, which is accepted or refused as a whole, with all its errors. The file is
// checked at intervals, because the file system does not report files that an editor replaces, or
// files on network disks.

import { type Clock, describeError, type Logger, type Timer } from '@myelin/base'
import {
  type ConfigurationFault,
  describeFault,
  fileState,
  readConfigurationFile,
} from '@myelin/config'
import { type Rules, readPolicyDocument } from '@myelin/guard'

export type ReadPolicyFile =
  | { readonly ok: true; readonly value: Rules }
  | { readonly ok: false; readonly faults: readonly ConfigurationFault[] }

/** Merges the rules of a file into `base`. Never rejects. */
export async function readPolicyFile(path: string, base: Rules): Promise<ReadPolicyFile> {
  const file = await readConfigurationFile(path)
  if (!file.ok) return file
  const read = readPolicyDocument(file.value.content, base)
  if (read.ok) return read
  const origin = { kind: 'file', name: path } as const
  return { ok: false, faults: read.faults.map((fault) => ({ ...fault, origin })) }
}

export interface PolicyWatchParts {
  readonly path: string
  /** Returns the current rules without the file. */
  base(): Rules
  readonly checkMs: number
  readonly clock: Clock
  readonly logger: Logger
  /** Says why rules without errors cannot be adopted. */
  objections(rules: Rules): Promise<readonly string[]>
  adopt(rules: Rules): void
}

/** Reads the file when it changes, until disposed. If it has errors, the old rules stay in effect. */
export function watchPolicyFile(parts: PolicyWatchParts, seen: string): Disposable {
  const { path, base, checkMs, clock, logger, objections, adopt } = parts
  let [last, isOver] = [seen, false]
  let timer: Timer
  const check = async () => {
    const state = await fileState(path)
    if (state === last || isOver) return
    last = state
    const read = await readPolicyFile(path, base())
    const faults = read.ok ? await objections(read.value) : read.faults.map(describeFault)
    if (isOver) return
    if (read.ok && faults.length === 0) {
      adopt(read.value)
      logger.log('info', 'policy-changed', { path, roles: Object.keys(read.value.policy) })
    } else {
      logger.log('error', 'policy-refused', { path, faults, reason: 'the old rules stay' })
    }
  }
  const plan = () => {
    timer = clock.setTimer(checkMs, () => {
      check()
        .catch((error) =>
          logger.log('error', 'policy-refused', { path, reason: describeError(error) }),
        )
        .finally(() => {
          if (!isOver) plan()
        })
    })
  }
  plan()
  return {
    [Symbol.dispose]: () => {
      isOver = true
      timer.cancel()
    },
  }
}
