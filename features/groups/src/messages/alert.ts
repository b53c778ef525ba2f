// Alerts to a group, with a severity level and one line of text.

import { err, ok, type Result, utf8Decode, utf8Encode } from '@myelin/base'

/** The severity levels, beginning with the lowest. */
export const alertLevels = ['info', 'warning', 'critical', 'emergency'] as const
/** One of `alertLevels`. */
export type AlertLevel = (typeof alertLevels)[number]

/** An alert to a group. */
export interface Alert {
  readonly level: AlertLevel
  readonly text: string
}

/** The message type of alerts in a group. */
export const alertType = 'group-alert'

export function encodeAlert({ level, text }: Alert): Uint8Array {
  return utf8Encode(`${level}\n${text}`)
}

/** Decodes an alert. */
export function decodeAlert(bytes: Uint8Array): Result<Alert, 'group_alert_malformed'> {
  const [first, ...rest] = (utf8Decode(bytes) ?? '').split('\n')
  const level = alertLevels.find((name) => name === first)
  return level === undefined || rest.length === 0
    ? err('group_alert_malformed')
    : ok({ level, text: rest.join('\n') })
}
