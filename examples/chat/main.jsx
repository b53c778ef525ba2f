// The page: an ordinary `useChat`, whose chat comes from `openChat`.

import { Chat, useChat } from '@ai-sdk/react'
import { isToolUIPart } from 'ai'
import { createAgent } from 'myelin/browser'
import { openChat } from 'myelin/browser/ai-sdk'
import { createRoot } from 'react-dom/client'

const agent = await createAgent()
const chat = await openChat(Chat, { agent, at: await agent.visit('/myelin') })

function App() {
  const { messages, status, error, sendMessage, stop } = useChat({ chat })
  const isBusy = status === 'submitted' || status === 'streaming'
  return (
    <>
      {messages.map(({ id, role, parts }) => (
        <article key={id} className={role}>
          {parts.map((part, at) => (
            <Part key={at} part={part} />
          ))}
        </article>
      ))}
      {error && <p role="alert">{error.message}</p>}
      <form action={(form) => void sendMessage({ text: form.get('text') })}>
        <input name="text" aria-label="Message" required />
        <button type="submit" disabled={isBusy}>
          Send
        </button>
        <button type="button" disabled={!isBusy} onClick={stop}>
          Stop
        </button>
      </form>
    </>
  )
}

function Part({ part }) {
  if (part.type === 'text') return <p>{part.text}</p>
  if (!isToolUIPart(part)) return null
  if (part.state !== 'approval-requested')
    return <blockquote>{part.output ?? part.errorText}</blockquote>
  const decide = (approved) => chat.addToolApprovalResponse({ id: part.approval.id, approved })
  return (
    <p>
      Publish “{part.input.text}”?{' '}
      <button type="button" onClick={() => decide(true)}>
        Approve
      </button>{' '}
      <button type="button" onClick={() => decide(false)}>
        Deny
      </button>
    </p>
  )
}

createRoot(document.querySelector('main')).render(<App />)
