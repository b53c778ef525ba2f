// The data-driven scripts of etcd's Raft library: decisions of majorities, changes of members, and whole clusters whose
// nodes have to send, save, apply and become the same, in the same order.

import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { failed, judge, skipped, type Verdict } from './crypto-vectors.ts'
import { ScriptedCluster } from './raft/cluster.ts'
import { decide, MemberScript, withoutProgress } from './raft/decisions.ts'
import { type Command, parseScript } from './raft/script.ts'
import type { CaseOutcome, Suite } from './suite.ts'

/** Settings of etcd that Myelin does not have, with the reason. */
const missingSettings: Readonly<Record<string, string>> = {
  'disable-conf-change-validation':
    'leaders always check changes of members: without that, two majorities could decide separately, see design/decisions/0029-raft.md',
}

const stayingLeader =
  'a leader that is removed always steps down, see design/decisions/0029-raft.md'

/** Where the output may differ: what is replaced on both sides before they are compared, and why that is equivalent. */
const equivalents: readonly (readonly [RegExp, string, string])[] = [
  [/^(INFO|DEBUG|WARN|ERROR) .*$/gm, '', 'log lines are for people'],
  [/^<empty majority quorum>/gm, '', 'the drawing of a quorum without voters'],
  [/^ok$/gm, '', 'a command without output'],
  [/EntryConfChange\b/g, 'EntryConfChangeV2', 'there is one form of entry for changes of members'],
  [
    /MustSync=\w+(?=:\n(?:(?:Lead|HardState).*\n)*Snapshot )/g,
    'MustSync=true',
    'a snapshot has to be on the disk before the leader hears that it is',
  ],
  [
    /^HardState .* again$/gm,
    '',
    'a commit index is written again with entries, for programs that do not save it by itself',
  ],
  [
    /^raft: cannot step as peer not found$/gm,
    '',
    'answers of nodes that have been removed are ignored without an error',
  ],
]

export const raftDatadriven: Suite = {
  name: 'raft-datadriven',
  describes: 'majorities, changes of members and whole clusters, against the scripts of etcd',
  *run(directory) {
    for (const file of scriptsIn(directory, 'quorum'))
      for (const command of read(directory, file))
        yield judge(file, nameOf(command), () =>
          compare([decide(command)], command.expected.slice(-1)),
        )
    for (const file of scriptsIn(directory, 'confchange')) {
      const members = new MemberScript()
      for (const command of read(directory, file))
        yield judge(file, nameOf(command), () =>
          compare(members.run(command), command.expected.map(withoutProgress)),
        )
    }
    for (const file of scriptsIn(directory, 'interaction'))
      yield* runCluster(file, read(directory, file))
  },
}

function scriptsIn(directory: string, folder: string): readonly string[] {
  const path = join(directory, folder)
  if (!existsSync(path)) return []
  const names = readdirSync(path).filter((name) => name.endsWith('.txt'))
  return names.sort().map((name) => `${folder}/${name}`)
}

const read = (directory: string, file: string): readonly Command[] =>
  parseScript(readFileSync(join(directory, file), 'utf8'))

const nameOf = ({ line, name }: Command): string => `line ${line}: ${name}`

function* runCluster(file: string, commands: readonly Command[]): Generator<CaseOutcome> {
  const settings = new Set(commands.flatMap(({ named }) => [...named.keys()]))
  const missing = [...settings].find((name) => name in missingSettings)
  // A node chooses its timeout before the script asks for a certain one, so it gets that from the beginning.
  const timeouts = commands
    .filter(({ name }) => name === 'set-randomized-election-timeout')
    .map(({ plain, named }) => [`${plain[0]}`, Number(named.get('timeout')?.[0])] as const)
  const cluster = new ScriptedCluster(new Map(timeouts))
  let isQuiet = false
  for (const command of commands) {
    yield judge(file, nameOf(command), () => {
      if (missing !== undefined) return skipped(missingSettings[missing] ?? missing)
      if (command.name === 'log-level') isQuiet = command.plain[0] === 'none'
      if (cluster.hasLostLeader) return skipped(stayingLeader)
      const lines = cluster.run(command)
      if (cluster.hasLostLeader) {
        // Up to the point at which the leader steps down, the output has to be the same.
        const before = compare(beforeStepDown(lines), command.expected, { isStart: true })
        return before === true || isQuiet ? skipped(stayingLeader) : before
      }
      const isSilent = isQuiet || command.named.get('log-level')?.[0] === 'none'
      return isSilent || compare(lines, command.expected)
    })
  }
}

/** Leaves out the turn in which a node says that it leads no more, with its two lines of heading. */
function beforeStepDown(lines: readonly string[]): readonly string[] {
  const at = lines.lastIndexOf('Lead:0 State:StateFollower')
  return at < 0 ? lines : lines.slice(0, Math.max(0, at - 2))
}

function compare(
  actual: readonly string[],
  expected: readonly string[],
  { isStart = false } = {},
): Verdict {
  const [ours, theirs] = [normalize(actual), normalize(expected)]
  const at = ours.findIndex((line, i) => line !== theirs[i])
  if (at < 0 && (isStart || ours.length === theirs.length)) return true
  const place = at < 0 ? ours.length : at
  return failed(`"${ours[place] ?? ''}" in place of "${theirs[place] ?? ''}"`)
}

function normalize(lines: readonly string[]): readonly string[] {
  const text = lines.map((line) => line.trim()).join('\n')
  const replaced = equivalents.reduce((before, [form, by]) => before.replace(form, by), text)
  return replaced.split('\n').filter((line) => line !== '')
}
