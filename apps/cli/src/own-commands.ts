// The commands that belong to no feature. Modules are loaded only when their command runs or help is shown, so import
// heavy packages inside `run`.

import { type Command, StopRequest } from '@myelin/command'
import type { CliHost } from './host.ts'

export interface CommandEntry {
  /** One or two words, as you type them. */
  readonly name: string
  load(): Promise<Command<CliHost>>
}

export type CommandList = Readonly<Record<string, CommandEntry['load']>>

const own: CommandList = {
  init: async () => (await import('./commands/init.ts')).init,
  up: async () => (await import('./commands/up.ts')).up,
  down: async () => (await import('./commands/down.ts')).down,
  logs: async () => (await import('./commands/logs.ts')).logs,
  end: async () => (await import('./commands/end.ts')).end,
  'service install': async () => (await import('./commands/service/install.ts')).serviceInstall,
  'service uninstall': async () =>
    (await import('./commands/service/uninstall.ts')).serviceUninstall,
  status: async () => (await import('./commands/status.ts')).status,
  listen: async () => (await import('./commands/listen.ts')).listen,
  send: async () => (await import('./commands/send.ts')).send,
  request: async () => (await import('./commands/request.ts')).request,
  publish: async () => (await import('./commands/publish.ts')).publish,
  subscribe: async () => (await import('./commands/subscribe.ts')).subscribe,
  inbox: async () => (await import('./commands/inbox.ts')).inbox,
  outbox: async () => (await import('./commands/outbox.ts')).outbox,
  'dead-letters': async () => (await import('./commands/dead-letters.ts')).deadLetters,
  'receipt verify': async () => (await import('./commands/receipt/verify.ts')).receiptVerify,
  explain: async () => (await import('./commands/explain.ts')).explain,
  peers: async () => (await import('./commands/peers.ts')).peers,
  anycast: async () => (await import('./commands/anycast.ts')).anycast,
  services: async () => (await import('./commands/services.ts')).services,
  topology: async () => (await import('./commands/topology.ts')).topology,
  door: async () => (await import('./commands/door.ts')).door,
  'mesh key': async () => (await import('./commands/mesh/key.ts')).meshKey,
  'mesh use': async () => (await import('./commands/mesh/use.ts')).meshUse,
  metrics: async () => (await import('./commands/metrics.ts')).metrics,
  doctor: async () => (await import('./commands/doctor.ts')).doctor,
  lint: async () => (await import('./commands/lint.ts')).lint,
  firewall: async () => (await import('./commands/firewall.ts')).firewall,
  invite: async () => (await import('./commands/invite.ts')).invite,
  join: async () => (await import('./commands/join.ts')).join,
  backup: async () => (await import('./commands/backup.ts')).backup,
  restore: async () => (await import('./commands/restore.ts')).restore,
  repair: async () => (await import('./commands/repair.ts')).repair,
  enrol: async () => (await import('./commands/enrol.ts')).enrol,
  'trust list': async () => (await import('./commands/trust/list.ts')).trustList,
  'trust pin': async () => (await import('./commands/trust/pin.ts')).trustPin,
  'trust add': async () => (await import('./commands/trust/add.ts')).trustAdd,
  'trust remove': async () => (await import('./commands/trust/remove.ts')).trustRemove,
  'ca init': async () => (await import('./commands/ca/init.ts')).caInit,
  'ca intermediate': async () => (await import('./commands/ca/intermediate.ts')).caIntermediate,
  'ca issue': async () => (await import('./commands/ca/issue.ts')).caIssue,
  'ca sign-csr': async () => (await import('./commands/ca/sign-csr.ts')).caSignCsr,
  'ca renew': async () => (await import('./commands/ca/renew.ts')).caRenew,
  'ca recover': async () => (await import('./commands/ca/recover.ts')).caRecover,
  'ca replicate': async () => (await import('./commands/ca/replicate.ts')).caReplicate,
  'ca reshare': async () => (await import('./commands/ca/reshare.ts')).caReshare,
  'ca revoke': async () => (await import('./commands/ca/revoke.ts')).caRevoke,
  'ca retire': async () => (await import('./commands/ca/retire.ts')).caRetire,
  'ca crl': async () => (await import('./commands/ca/crl.ts')).caCrl,
  'ca ocsp': async () => (await import('./commands/ca/ocsp.ts')).caOcsp,
  'ca bundle': async () => (await import('./commands/ca/bundle.ts')).caBundle,
  'ca import': async () => (await import('./commands/ca/import.ts')).caImport,
  'ca serve': async () => (await import('./commands/ca/serve.ts')).caServe,
  'ca token': async () => (await import('./commands/ca/token.ts')).caToken,
  'ca enrol': async () => (await import('./commands/ca/enrol.ts')).caEnrol,
  'ca show': async () => (await import('./commands/ca/show.ts')).caShow,
  'grants create': async () => (await import('./commands/grants/change.ts')).grantsCreate,
  'grants add': async () => (await import('./commands/grants/change.ts')).grantsAdd,
  'grants withdraw': async () => (await import('./commands/grants/change.ts')).grantsWithdraw,
  'grants hand-over': async () => (await import('./commands/grants/change.ts')).grantsHandOver,
  'grants list': async () => (await import('./commands/grants/list.ts')).grantsList,
  'keys generate': async () => (await import('./commands/keys/generate.ts')).keysGenerate,
  'keys list': async () => (await import('./commands/keys/list.ts')).keysList,
  'keys show': async () => (await import('./commands/keys/show.ts')).keysShow,
  'keys post-quantum': async () =>
    (await import('./commands/keys/post-quantum.ts')).keysPostQuantum,
  'keys remove': async () => (await import('./commands/keys/remove.ts')).keysRemove,
  'keys sign': async () => (await import('./commands/keys/sign.ts')).keysSign,
  'keys quote': async () => (await import('./commands/keys/quote.ts')).keysQuote,
  'attest verify': async () => (await import('./commands/attest/verify.ts')).attestVerify,
  'keys verify-quote': async () =>
    (await import('./commands/keys/verify-quote.ts')).keysVerifyQuote,
  'policy check': async () => (await import('./commands/policy/check.ts')).policyCheck,
  'policy restraints': async () =>
    (await import('./commands/policy/restraints.ts')).policyRestraints,
  'policy lift': async () => (await import('./commands/policy/lift.ts')).policyLift,
  'compliance export': async () =>
    (await import('./commands/compliance/export.ts')).complianceExport,
  'compliance verify': async () =>
    (await import('./commands/compliance/verify.ts')).complianceVerify,
  'audit show': async () => (await import('./commands/audit/show.ts')).auditShow,
  'audit verify': async () => (await import('./commands/audit/verify.ts')).auditVerify,
  'audit anchor': async () => (await import('./commands/audit/anchor.ts')).auditAnchor,
  'audit prove': async () => (await import('./commands/audit/prove.ts')).auditProve,
  'audit export': async () => (await import('./commands/audit/export.ts')).auditExport,
  'audit witness': async () => (await import('./commands/audit/witness.ts')).auditWitness,
  'audit forget': async () => (await import('./commands/audit/forget.ts')).auditForget,
  install: async () => (await import('./commands/install.ts')).install,
  sbom: async () => (await import('./commands/sbom.ts')).sbom,
  version: async () => (await import('./commands/version.ts')).version,
  'config check': async () => (await import('./commands/config/check.ts')).configCheck,
  'config forget': async () => (await import('./commands/config/forget.ts')).configForget,
  'config reload': async () => (await import('./commands/config/reload.ts')).configReload,
  'config show': async () => (await import('./commands/config/show.ts')).configShow,
  conformance: async () => (await import('./commands/conformance.ts')).conformance,
  'maelstrom-node': async () => (await import('./commands/maelstrom-node.ts')).maelstromNode,
  bench: async () => (await import('./commands/bench.ts')).bench,
  completion: async () => (await import('./commands/completion.ts')).completion,
  help: async () => (await import('./commands/help.ts')).help,
}

export const ownCommands: readonly CommandEntry[] = entriesOf(own)

export function entriesOf(list: CommandList): CommandEntry[] {
  return Object.entries(list).map(([name, load]) => ({
    name,
    load: async () => completed(await load()),
  }))
}

async function completed(command: Command<CliHost>): Promise<Command<CliHost>> {
  if (!command.runsAgent) return command
  return (await import('./agent/service-options.ts')).withServiceOptions(command)
}

export interface FoundCommand {
  readonly entry: CommandEntry
  /** The words after the command's name. */
  readonly rest: readonly string[]
}

/** Finds the command that the first words name. A name of two words wins over one of a single word. */
export function findAmong(
  commands: readonly CommandEntry[],
  words: readonly string[],
): FoundCommand | undefined {
  for (const length of [2, 1]) {
    const name = words.slice(0, length).join(' ')
    const entry = commands.find((candidate) => candidate.name === name)
    if (entry === undefined || words.length < length) continue
    const load = async () => stoppable(await entry.load())
    return { entry: { name, load }, rest: words.slice(length) }
  }
  return undefined
}

/** A command that was asked to stop has not failed, but it has not finished either, so it ends with 1. */
function stoppable(command: Command<CliHost>): Command<CliHost> {
  return {
    ...command,
    execute: async (line, context) => {
      try {
        return await command.execute(line, context)
      } catch (error) {
        if (!(error instanceof StopRequest)) throw error
        const { message } = error
        if (context.output.isJson)
          context.output.result({ error: { code: 'STOPPED', message } }, () => [])
        else context.output.note(message)
        return 1
      }
    },
  }
}
