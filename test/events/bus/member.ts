import type { Member } from '../../../src/cluster/catalog/member.ts'

/** A catalog member, which is a Serfnode unless its tags are overridden. */
export const member = (name: string, overrides: Partial<Member> = {}): Member => ({
  id: `${name}.000001`,
  name,
  role: 'web',
  addr: '10.0.0.1',
  port: 7946,
  status: 'alive',
  tags: { name, role: 'web', timestamp: '1.000' },
  ...overrides,
})

/** A plain Serf agent, without Serfnode's tags. */
export const plainMember = (id: string, tags: Record<string, string> = {}): Member =>
  member(id, { id, role: tags['role'] ?? 'no_role', tags })
