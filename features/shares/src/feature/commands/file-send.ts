// myelin file send.

import { backoffBoundMs, describeError, sleep } from '@myelin/base'
import { systemClock as clock } from '@myelin/base/system'
import {
  agentOptions,
  type Output,
  printable,
  printableReason,
  timeoutOf,
  timeoutOption,
  usageError,
} from '@myelin/command'
import type { Excluded } from '../../files/exclusions.ts'
import type { Progress } from '../../files/send-files.ts'
import type { Skipped } from '../../files/source-files.ts'
import { reconnectBackoff, resendsMax, resumeMs } from '../../limits.ts'
import { broken } from '../../link.ts'
import type { SendEvent, ShareMethods } from '../methods.ts'
import { asCaller, define, isAgentGone, watchForDaemon } from './agent-calls.ts'
import { nameByDefault, pathOf } from './file.ts'
import { remoteOf } from './sharing.ts'

const linkRules = ['keep', 'follow', 'skip'] as const
/** The time between two lines of progress for a reader that is no terminal, in ms. */
const noteMs = 2000
const searching = 'searching the files for secrets, and calling the peer'

export const fileSend = define({
  name: 'file send',
  summary: 'Send a file or folder to a peer.',
  details: [
    'The peer runs "myelin file receive". This ends with 0 only when all files are verified and on its disk. After a break it goes on by itself; if you have stopped it, run it again.',
    'Files with secrets, such as homes, keys, tokens, or a log that holds one, are left out, and the result lists them. The exit code is then 1, unless that was only the home of this agent.',
    'With --json, the result has folder, files, bytes, resumedBytes, sha256, skipped (path, reason, perhaps isSecret or isMissing) and perhaps links, excluded (pattern, count, paths) and a warning.',
  ],
  options: {
    links: {
      kind: 'text',
      value: 'HOW',
      values: linkRules,
      describes:
        'Keep symbolic links that stay inside the folder, send what links lead to, or leave them out (default: refuse them).',
    },
    exclude: {
      kind: 'text',
      value: 'PATTERN',
      repeats: true,
      describes: 'Leave out what matches, as a line of a .gitignore in the folder would.',
    },
    'allow-secrets': {
      kind: 'flag',
      describes: 'Also send files with secrets, except the home of this agent.',
    },
    'timeout-ms': {
      ...timeoutOption['timeout-ms'],
      describes: `How long to try again after a disconnect (default: ${resumeMs}).`,
    },
    ...agentOptions,
  },
  operands: {
    agent: { describes: 'The peer, or PEER/NAME if it receives under another name.' },
    path: { describes: 'The file or folder.' },
  },
  examples: [
    'myelin file send alice model.safetensors',
    "myelin file send alice project --links keep --exclude '*.log'",
  ],
  run: async ({ host, operands, options, output, signal }) => {
    const hasName = operands.agent.includes('/') && !/\/p2p\/[^/]+$/.test(operands.agent)
    const remote = remoteOf(hasName ? operands.agent : `${operands.agent}/${nameByDefault}`)
    const links = linkRules.find((rule) => rule === options.links)
    if (links !== options.links) throw usageError('--links must be keep, follow or skip')
    const exclude = options.exclude?.length ? options.exclude : undefined
    if (exclude?.some((pattern) => /^!?\.?\/*$/.test(pattern)))
      throw usageError("--exclude needs a pattern for names in the folder, such as '*.log'")
    const choices = {
      ...(exclude && { exclude }),
      ...(options['allow-secrets'] && { allowsSecrets: true }),
    }
    const params = { ...remote, path: pathOf(operands.path), links, ...choices }
    const timeoutMs = timeoutOf(options) ?? resumeMs
    const choice = asCaller(options)
    using _tuned = await host.tuneProcess(choice)
    let hasDaemon = false
    async function* attempt(): AsyncGenerator<Step> {
      // An agent that is restarting must find its home free.
      await using agent = await host[hasDaemon ? 'openDaemon' : 'openAgent']<ShareMethods>(choice)
      hasDaemon = agent.isDaemon
      let mustMove = false
      using _watch = hasDaemon
        ? undefined
        : watchForDaemon(host.homeSocket(await host.homeOf(choice)), () => {
            mustMove = true
          })
      const listing = clock.setTimer(noteMs, () => output.note(searching))
      using _listing = { [Symbol.dispose]: () => listing.cancel() }
      for await (const step of await agent.follow('share-send', params, signal)) {
        if (step.event !== 'resolved') listing.cancel()
        // While the receiver is away, its name could lead to another agent.
        if (step.event === 'resolved') params.peer = step.peer
        else yield step
        if (mustMove && step.event === 'sending') return
      }
    }
    const sent = await resuming(attempt, { output, signal, timeoutMs })
    output.result(sent, () => [
      ...sent.skipped.map(({ path, reason }) => `left out ${printableReason(path)}: ${reason}`),
      ...(sent.excluded ?? []).map(excludedLine),
      `sent ${counted(sent.files, 'file')}, ${sent.links ? `${counted(sent.links, 'link')}, ` : ''}${sent.bytes} bytes, into ${printable(sent.folder)}`,
      `sha256 ${sent.sha256}`,
    ])
    const missing = sent.skipped.filter(({ isMissing, isSecret }) => isMissing || isSecret).length
    if (missing === 0) return 0
    output.note(
      `the transfer lacks ${missing} of your files and folders; send them with --allow-secrets, or leave them out with --exclude`,
    )
    return 1
  },
})

type Step = Exclude<SendEvent, { event: 'resolved' }>
type Outcome = Omit<Extract<Step, { event: 'sent' }>, 'event'> & {
  readonly skipped: Skipped[]
}

function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`
}

function excludedLine({ pattern, count, paths }: Excluded): string {
  const more = count > paths.length ? ` and ${count - paths.length} more` : ''
  const what = count === 0 ? 'nothing' : paths.map((path) => printableReason(path)).join(', ')
  return `excluded by ${printableReason(pattern)}: ${what}${more}`
}

/** Once the receiver has accepted, this repeats the attempt until none has got further for `timeoutMs`. */
async function resuming(
  attempt: () => AsyncIterable<Step>,
  { output, signal, timeoutMs }: { output: Output; signal: AbortSignal; timeoutMs: number },
): Promise<Outcome> {
  const show = progressPrinter(output)
  let [furthest, failures, endMs, damages] = [-1, 0, 0, 0]
  for (;;) {
    const skipped: Outcome['skipped'] = []
    try {
      for await (const step of attempt()) {
        if (step.event === 'sent') {
          const { event: _, ...sent } = step
          return { ...sent, skipped }
        }
        if (step.event === 'skipped') {
          const { event: _, ...one } = step
          skipped.push(one)
        } else {
          if (step.doneBytes > furthest) [furthest, failures] = [step.doneBytes, 0]
          show(step)
        }
      }
      throw broken()
    } catch (error) {
      signal.throwIfAborted()
      if (Object(error).code === 'SHARE_CHECKSUM') {
        if (++damages > resendsMax) throw error
        furthest = failures = 0
      }
      if (failures === 0) endMs = clock.monotonicMs() + timeoutMs
      if (furthest < 0 || !mayPass(error) || clock.monotonicMs() > endMs) throw error
      if (failures === 0) output.note(`${printableReason(describeError(error))}; trying again`)
      await sleep(clock, backoffBoundMs(++failures, reconnectBackoff), signal)
    }
  }
}

/** A receiver that has restarted refuses until its command has found it again. */
function mayPass(error: unknown): boolean {
  const { code, kind } = Object(error)
  return kind === 'recoverable' || isAgentGone(error) || /^SESSION_|^SHARE_REFUSED$/.test(code)
}

function progressPrinter(output: Output): (progress: Progress) => void {
  let dueMs = clock.monotonicMs() + noteMs
  return ({ event, doneBytes, bytes }) => {
    const [done, all] = [doneBytes, bytes].map((count) => (count / 1e6).toFixed(1))
    const text = `${event}: ${done} of ${all} MB (${Math.floor((100 * doneBytes) / (bytes || 1))} %)`
    if (output.isTerminal) return output.progress(text)
    if (clock.monotonicMs() < dueMs) return
    dueMs = clock.monotonicMs() + noteMs
    output.note(text)
  }
}
