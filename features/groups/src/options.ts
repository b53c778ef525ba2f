// The option checks of the calls that own and attached agents both have.

import { is, type OptionRules } from '@myelin/base/options'
import type { Charter, CreateGroupOptions } from './epochs/charter.ts'

export const createGroupRules: OptionRules<CreateGroupOptions> = {
  suite: is.number,
  admins: is.list,
  invites: is.oneOf('admins', 'members'),
  isOpen: is.flag,
  removed: is.list,
}

export const amendRules: OptionRules<Partial<Charter>> = {
  name: is.text,
  admins: is.list,
  invites: is.oneOf('admins', 'members'),
  isOpen: is.flag,
  removed: is.list,
}

export const signalRules = { signal: is.signal }
export const joinRules = { signal: is.signal, from: is.text }
export const inviteRules = { text: is.text, lifetimeMs: is.number }
export const proposeRules = { choices: is.list, forMs: is.number }
