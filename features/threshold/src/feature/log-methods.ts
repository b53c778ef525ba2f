// The control methods by which a replica reaches the log of its register in the cluster.

import { blockBytesMax, type MemberMethods } from '@myelin/authority/members'
import { flag, optional, text } from '@myelin/base/check'
import { type MethodDeclarations, objectOf } from '@myelin/feature/methods'
import { blockName, hash } from '../forms.ts'

const name = optional(blockName)

export const logMethods = {
  'threshold-log-status': {
    describes:
      'Says whether the cluster has the register. It refuses if the cluster is unfit for it.',
    params: { authority: hash },
    result: objectOf<MemberMethods['threshold-log-status']['result']>(),
  },
  'threshold-log-read': {
    describes: 'Returns a page of the blocks of a replicated register, the newest first.',
    params: { authority: hash, after: name, from: name, isLocal: flag },
    result: objectOf<MemberMethods['threshold-log-read']['result']>(),
  },
  'threshold-log-append': {
    describes: 'Adds a block to a replicated register. The last one of a transaction commits it.',
    params: {
      authority: hash,
      after: name,
      previous: name,
      block: text(blockBytesMax),
      isLast: flag,
      overwrites: flag,
    },
    result: objectOf<MemberMethods['threshold-log-append']['result']>(),
  },
} as const satisfies MethodDeclarations
