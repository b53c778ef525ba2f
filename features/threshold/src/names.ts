// The names that the declaration and the running feature have in common.

export const callType = 'threshold-call'
export const ledgerName = 'threshold.json'
export const keyName = 'threshold.key'
