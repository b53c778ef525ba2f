// Asks the split model with the AI SDK, once for a whole answer and once for a stream: node chat.ts [URL]

import { createOpenAICompatible } from '@ai-sdk/openai-compatible'
import { generateText, streamText } from 'ai'

const baseURL = process.argv[2] ?? 'http://127.0.0.1:8000/v1'
const apiKey = process.env.OPENAI_API_KEY ?? ''
const provider = createOpenAICompatible({ name: 'myelin', baseURL, apiKey, includeUsage: true })
const model = provider('HuggingFaceTB/SmolLM2-135M-Instruct')
const settings = { model, temperature: 0, maxOutputTokens: 40 }

const whole = await generateText({ ...settings, prompt: 'What is the capital of France?' })
console.log(`${whole.text} (${whole.usage.outputTokens} tokens)`)

const stream = streamText({ ...settings, prompt: 'What is a neuron? Answer in one sentence.' })
for await (const piece of stream.textStream) process.stdout.write(piece)
console.log(` (${(await stream.usage).outputTokens} tokens)`)
