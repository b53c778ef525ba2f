// What an operator should know about the assistants of a machine.

import type { HealthLine } from '@myelin/feature'
import type { MachineDatabase } from '../storage/machine-database.ts'

/** A letter to a machine that is there arrives long before this. */
const lateMs = 60_000

export function machineLines({ letters, aside }: MachineDatabase, nowMs: number): HealthLine[] {
  const { held, late, unread } = letters.waiting(nowMs - lateMs)
  const figures = { held_letters: held, late_letters: late, unread_letters: unread }
  const lines: HealthLine[] = [
    { check: 'letters', state: 'ok', says: `unread letters: ${unread}`, figures },
  ]
  const warn = (check: string, says: string, mend: string) =>
    lines.push({ check, state: 'warning', says, mend })
  if (held > 0)
    warn(
      'held-letters',
      `letters that wait for your decision: ${held}`,
      'decide in: myelin dashboard',
    )
  if (late > 0)
    warn(
      'letters',
      `letters that have not reached their machine: ${late}`,
      'start the agent there; see which with: myelin outbox',
    )
  if (aside.damaged > 0)
    warn(
      'damaged',
      `damaged rows of assistants.sqlite that were set aside since the start: ${aside.damaged}`,
      'the log names them as "assistants-row-set-aside"; check the disk, and restart the agent',
    )
  return lines
}
