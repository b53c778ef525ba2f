// The option by which `vault join` and `vault decline` tell offers with the same name apart.

export const founderOption = {
  from: { kind: 'text', value: 'AGENT', describes: 'Only an offer of this agent, by name or id.' },
} as const
