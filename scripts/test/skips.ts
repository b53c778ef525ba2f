// The skips that .ci/long accepts. Any other fails there: a program that was not installed must not turn its tests off unnoticed.

/** The reason that a test gives, and why .ci/long cannot run it either. */
const acceptedSkips: readonly { readonly reason: RegExp; readonly why: string }[] = [
  {
    reason: /^(?:claude|codex|copilot|gemini|opencode) is not installed$/,
    why: 'coding agents change every week, and some have licences of their own',
  },
  {
    reason: /^(?:torch or safetensors for Python|torch, transformers or|Python lacks torch$)/,
    why: 'PyTorch from PyPI brings gigabytes of CUDA',
  },
  {
    reason: /^npm run lab -- test-release makes the executable/,
    why: 'that command runs these tests before a release',
  },
  { reason: /^no permission stops this user from writing$/, why: '.ci/long runs as root' },
  {
    reason: /^a browser does not tell its own address$/,
    why: 'this case of the compliance suite does not apply to the transport of web pages',
  },
]

export function isAcceptedSkip(reason: string): boolean {
  return acceptedSkips.some((accepted) => accepted.reason.test(reason))
}
