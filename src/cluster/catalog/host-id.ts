type TaggedMember = { tags: Readonly<Record<string, string>> }

/** The id of the host, if the member is a host's node. */
export const getHostId = ({ tags }: TaggedMember): string | undefined => tags['work']
