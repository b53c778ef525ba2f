// The names that the declaration and the running feature have in common.

export const callType = 'score-call'
export const modelName = 'score-model'
export const keyName = 'score.key'
export const allowancesName = 'score-allowances.json'
export const cacheName = 'score-cache'
