// Prints an answer as it comes, and cancels a second one: node caller.ts [QUESTION]

import { createAgent, inMesh } from 'myelin'

await using agent = await createAgent({ name: 'caller', ...inMesh })

async function ask(prompt: string) {
  console.log(`> ${prompt}`)
  return await agent.jobs.submit<{ tokens: number }, string>('chat', prompt)
}

const answer = await ask(process.argv[2] ?? 'What is a neuron? Answer in one sentence.')
for await (const text of answer) process.stdout.write(text)
const { value, worker } = await answer.signedResult()
console.log(`\n[${value.tokens} tokens, signed by ${worker}]\n`)

const story = await ask('Tell a very long story about a lighthouse.')
let count = 0
for await (const text of story) {
  process.stdout.write(text)
  if (++count === 20) await story.cancel()
}
console.log(`\n[${(await story.status()).state} after ${count} tokens]`)
