import type { SerfCommand } from '../command.ts'
import { readMembers, type SerfMember } from '../member.ts'

// > no body
// < {Members: [member]}
export const members: SerfCommand<void, SerfMember[]> = {
  name: 'members',
  response: readMembers,
}
