// A stand-in for the API of a language model, with fixed answers. It refuses every fifth call.

let calls = 0

export async function complete(prompt: string): Promise<Response> {
  console.log(`model: ${prompt.slice(0, 60)}`)
  if (++calls % 5 === 0) return new Response('', { status: 429, headers: { 'retry-after': '2' } })
  if (prompt.startsWith('List'))
    return new Response(Array.from({ length: 10 }, (_, at) => `topic ${at + 1}`).join('\n'))
  return new Response('An answer.')
}
