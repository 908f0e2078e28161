import { ipFamily } from '../../lib/ip.ts'

/** The name of the header that holds an address of this family. */
export const ip = (address: string): string => (ipFamily(address) === 4 ? 'ip' : 'ip6')

export const chain = (name: string, lines: readonly string[]): string[] => [
  `chain ${name} {`,
  ...lines.map((line) => `  ${line}`),
  '}',
]

/** One rule for each family that has elements, because a set holds one family and cannot be empty. */
export const ruleForEachFamily = (
  elements: readonly string[],
  rule: (header: string, set: string) => string,
): string[] =>
  ['ip', 'ip6'].flatMap((header) => {
    const members = elements.filter((element) => ip(element.split(' ')[0] ?? '') === header)
    return members.length === 0 ? [] : rule(header, `{ ${members.join(', ')} }`)
  })
