// myelin explain: shows how mail and sessions reach a peer, or what a peer may send to this agent, and why.

import { isIP } from 'node:net'
import {
  agentNaming,
  agentOptions,
  type CommandContext,
  defineCommand,
  printable,
  printableReason,
  usageError,
  wrapText,
} from '@myelin/command'
import { answerMs } from '@myelin/feature'
import type { RouteCost } from '@myelin/mail'
import type { PunchOutcome, PunchWay } from '@myelin/nat'
import { openCallerControl } from '../agent/agent-control.ts'
import { loadAgentSettings } from '../agent/agent-home.ts'
import type { AgentControl } from '../agent/command-calls.ts'
import { pingPeer } from '../agent/peer-hearing.ts'

export const explain = defineCommand({
  name: 'explain',
  summary: 'Show how a peer is reached, or what it may send, and why.',
  details: [
    'With --as, the command shows each step by which messages of that peer are judged, whatever path they take. The exit code is 0 if the peer may send the type, and 1 if it may not.',
  ],
  options: {
    ...agentOptions,
    as: {
      kind: 'text',
      value: 'PEER',
      describes: 'Show whether this peer (id or name) may send the message type TO to this agent.',
    },
    from: {
      kind: 'text',
      value: 'ADDRESS',
      describes: 'With --as, the IP address from which that peer connects.',
    },
  },
  operands: {
    to: { describes: 'Agent id, name or address with /p2p/. With --as, a message type.' },
  },
  examples: ['myelin explain bob', 'myelin explain --as bob neural-update'],
  run: async ({ operands, options, environment, output, signal }) => {
    const origin = originOf(options)
    const settings = await loadAgentSettings({ options, environment })
    await using control = await openCallerControl(settings)
    if (options.as !== undefined) {
      const question = { agent: options.as, type: operands.to, ...origin }
      return await explainRights(control, question, output, signal)
    }
    await explainWay(control, operands.to, output, signal)
    return 0
  },
})

function originOf(options: {
  readonly as?: string | undefined
  readonly from?: string | undefined
}) {
  if (options.from === undefined) return {}
  if (options.as === undefined) throw usageError('--from needs --as PEER')
  const version = isIP(options.from)
  if (version === 0) throw usageError('--from must be an IP address, such as 192.0.2.7')
  return { from: `/ip${version}/${options.from}/tcp/0` }
}

async function explainRights(
  control: AgentControl,
  question: { readonly agent: string; readonly type: string; readonly from?: string },
  output: CommandContext['output'],
  signal: AbortSignal,
): Promise<number> {
  const explanation = await control.call('judge', question, signal)
  const nameOf = await agentNaming(control, output)
  const { agent, type, isAllowed, steps } = explanation
  output.result(explanation, function* () {
    yield `${nameOf(agent)} ${isAllowed ? 'may' : 'may not'} send "${printable(type)}"`
    yield* output.table(
      [
        ['STEP', 'OUTCOME', 'WHY'],
        ...steps.map(({ step, outcome, reason }) => [step, outcome, printableReason(reason)]),
      ],
      { wrap: 'WHY' },
    )
    if (steps.some(({ reason }) => reason === 'network_denied'))
      yield* wrapText(networkDenied, output.columns ?? Number.POSITIVE_INFINITY)
  })
  return isAllowed ? 0 : 1
}

const networkDenied =
  'The address is in access.deny or missing from access.allow. A list under [networks] in the policy file replaces that setting.'

async function explainWay(
  control: AgentControl,
  to: string,
  output: CommandContext['output'],
  signal: AbortSignal,
): Promise<void> {
  const explanation = await control.call('explain', { to }, signal)
  const { agent, path, reason, paths, ways, nat, hole } = explanation
  const nameOf = await agentNaming(control, output)
  const isSilent = ways.some(({ isUsed }) => isUsed) && !(await answers(control, agent, signal))
  const document = isSilent ? { ...explanation, isSilent } : explanation
  output.result(document, function* () {
    yield `${nameOf(agent)}: ${path ?? 'none'}: ${printableReason(reason)}`
    if (isSilent) yield* wrapText(silence, output.columns ?? Number.POSITIVE_INFINITY)
    const rows = paths.map((one) => [
      one.name,
      one.isOpen ? 'open' : 'closed',
      printableReason(one.reason) + (one.cost === undefined ? '' : describeCost(one.cost)),
    ])
    yield* output.table([['MAIL', 'STATE', 'WHY'], ...rows], { wrap: 'WHY' })
    if (ways.length === 0) return
    const ends = ways.map(({ address, isUsed, roundTripMs, reason: why }) => [
      printable(address),
      isUsed ? (isSilent ? 'silent' : 'in use') : '',
      roundTripMs === undefined ? '' : `${roundTripMs.toFixed(1)} ms`,
      printableReason(why),
    ])
    yield ''
    yield* output.table([['SESSION', 'STATE', 'ROUND TRIP', 'WHY'], ...ends], { wrap: 'WHY' })
    if (nat === undefined) return
    const width = output.columns ?? Number.POSITIVE_INFINITY
    yield ''
    yield* wrapText(`NAT of this agent: ${nat.type}: ${printableReason(nat.reason)}`, width)
    if (hole !== undefined) yield* wrapText(`Hole punching: ${describeHole(hole)}`, width)
  })
}

function describeCost({ latencyMs, energyMah, attempts, exposure }: RouteCost): string {
  const [seconds, charge, tries] = [latencyMs / 1000, energyMah, attempts].map((value) =>
    Number(value.toPrecision(2)),
  )
  return `; estimated: ${seconds} s, ${charge} mAh, attempts ${tries}, observers ${exposure}`
}

const holeWays: Readonly<Record<PunchWay, string>> = {
  local: 'in the local network',
  mapped: 'at a port that a router has opened on request',
  simultaneous: 'by probes from both sides',
  predicted: 'at a predicted port',
  guessed: 'at a guessed port',
}

function describeHole(hole: PunchOutcome): string {
  return hole.isOpen
    ? `the agents met ${holeWays[hole.way]}, after ${Math.round(hole.tookMs)} ms`
    : `failed: ${printableReason(hole.reason)}`
}

const silence = `However, it does not answer: nothing came back within ${answerMs / 1000} s. Its machine may be off or disconnected.`

async function answers(control: AgentControl, agent: string, signal: AbortSignal) {
  return (await pingPeer(control, agent, { timeoutMs: answerMs, signal })) !== null
}
