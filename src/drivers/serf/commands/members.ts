import type { SerfCommand } from '../command.ts'
import { type SerfMember, SerfMemberSchema } from '../member.ts'
import { createParser, wireList, wireStruct } from '../wire-schema.ts'

/** Go regular expressions, each matched against the whole value. An absent one matches everything. */
export type MembersFilteredRequest = {
  name?: string
  status?: string
  tags?: Record<string, string>
}

export const parseMembers = createParser(
  wireStruct({ Members: wireList(SerfMemberSchema) }, ({ Members }) => Members),
)

// > no body
// < {Members: [member]}
export const members: SerfCommand<void, SerfMember[]> = {
  name: 'members',
  response: parseMembers,
}

// > {Tags: {str: str}, Status: str, Name: str}
// < {Members: [member]}     (Serf closes the connection if an expression is invalid)
export const membersFiltered: SerfCommand<MembersFilteredRequest, SerfMember[]> = {
  name: 'members-filtered',
  request: ({ name, status, tags = {} }) => ({
    Tags: Object.fromEntries(Object.entries(tags).map(([tag, regex]) => [tag, group(regex)])),
    Status: status ? group(status) : '',
    Name: name ? group(name) : '',
  }),
  response: parseMembers,
  closeHint: 'a filter is probably not a valid (Go) regular expression',
}

// Serf adds ^ and $ without a group, so `alive|left` would match `^alive` or `left$`.
const group = (regex: string): string => `(?:${regex})`
