import type { Member } from '../api/client/api-types.ts'

/** The id of the host, if the member is a host's node. */
export const getHostId = ({ tags }: Member): string | undefined => tags['work']
