// myelin mesh use: joins the mesh of another machine.

import { copiedText, defineCommand } from '@myelin/command'

const keyBytesMax = 8192

export const meshUse = defineCommand({
  name: 'mesh use',
  summary: 'Join the mesh of another machine with its key.',
  details: [
    'KEY is the output of "myelin mesh key" on that machine. Other users of this machine can see a key on the command line, so prefer - and the standard input.',
  ],
  operands: { key: { describes: 'The key, or - for the standard input.' } },
  examples: ['myelin mesh use - < key'],
  run: async ({ operands, output }) => {
    const { meshKeyPath, parseMeshKey, saveMeshKey } = await import('@myelin/node')
    const text = await copiedText(operands.key, keyBytesMax)
    using key = parseMeshKey(text, 'the text')
    await saveMeshKey(key)
    const file = meshKeyPath(undefined)
    output.result({ file }, () => [
      `saved in ${file}; your running agents use it from now on, but restart one that has coding agents`,
    ])
    return 0
  },
})
