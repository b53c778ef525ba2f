// A member of a mesh for tests that bundle it with an earlier release. It takes a name, the mesh key and
// the addresses of members, prints its address, and ends with its input.

import { createAgent } from '@myelin/node'

const [name = '', key, ...bootstrap] = process.argv.slice(2)
const agent = await createAgent({
  name,
  listen: ['/ip4/127.0.0.1/tcp/0'],
  mesh: { isOn: true, admission: 'accept', key },
  discovery: { use: ['bootstrap', 'gossip'], bootstrap },
})
const { mesh } = agent
if (mesh === undefined) throw new Error('no mesh')
mesh.serve('members', 'json', () =>
  mesh.members().flatMap((member) => (member.state === 'alive' ? [member.name] : [])),
)
mesh.subscribe('question', () => void mesh.broadcast('data', new TextEncoder().encode(name)))
console.log(agent.addresses[0])
process.stdin.resume().on('end', () => void agent.close())
