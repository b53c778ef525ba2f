// The keys of the handover records. Programs can neither see nor use them.

export const handoverPrefix = 'myelin/handover/'

export function isHandoverKey(key: string): boolean {
  return key.startsWith(handoverPrefix)
}
