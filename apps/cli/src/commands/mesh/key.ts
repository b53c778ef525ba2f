// myelin mesh key: prints the secret that the agents of a mesh share.

import { defineCommand } from '@myelin/command'

export const meshKey = defineCommand({
  name: 'mesh key',
  summary: 'Print the key of your mesh, to use it on another machine.',
  details: [
    'The key on the standard output is a secret: any agent that has it can join the mesh. On the other machine, pass it to "myelin mesh use -".',
    'With --new, a new key replaces the old one. The running agents of this machine follow at once, but restart one that has coding agents. Agents that do not get the new key are shut out.',
  ],
  options: { new: { kind: 'flag', describes: 'Replace the key, to shut agents out of the mesh.' } },
  examples: ['myelin mesh key', 'myelin mesh key | ssh other-machine myelin mesh use -'],
  run: async ({ options, output }) => {
    const { meshKeyPath, openMeshKey, saveMeshKey } = await import('@myelin/node')
    const { systemRandom } = await import('@myelin/base/system')
    if (options.new) {
      const { MeshKey } = await import('@myelin/identity')
      using made = MeshKey.generate(systemRandom)
      await saveMeshKey(made)
    }
    using key = await openMeshKey(undefined, systemRandom)
    const [text, file] = [key.toText(), meshKeyPath(undefined)]
    output.result({ key: text, file }, () => [text])
    return 0
  },
})
