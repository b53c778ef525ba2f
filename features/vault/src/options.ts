// The option checks of the calls that own and attached agents both have.

import { guarantee, is } from '@myelin/base/options'

export const joinRules = { from: guarantee(is.text), signal: is.signal }
export const declineRules = { from: joinRules.from }
export const checkRules = { signal: is.signal }
export const keysRules = { after: is.text, limit: is.number }
export const changesRules = { prefix: is.text, after: is.text, signal: is.signal }
