// The one id by which every view shows a release, and which `rollback --to` takes.

/** The fields by which a response refers to a release. A node that keeps no history sends neither. */
export type ReleaseReference = {
  release?: number | undefined
  /** Only if the number is ambiguous. */
  release_name?: string | undefined
}

type NumberedRelease = { id: string; number: number; host?: string | undefined }

export const SHORT_VERSION_LENGTH = 6

/** Its number, or `5@h1` if the other side of a partition has given the service the same one. */
export const nameAmong = (
  { id, number, host }: NumberedRelease,
  siblings: readonly NumberedRelease[],
): string => {
  const twins = siblings.filter((other) => other.id !== id && other.number === number)
  if (twins.length === 0) return String(number)
  return host === undefined || twins.some((twin) => twin.host === host) ? id : `${number}@${host}`
}

/** For an item of `GET /v1/releases`. */
export const releaseName = <Item extends NumberedRelease & { project: string; service: string }>(
  release: Item,
  all: readonly Item[],
): string =>
  nameAmong(
    release,
    all.filter(
      ({ project, service }) => project === release.project && service === release.service,
    ),
  )

export const releaseId = ({ release, release_name }: ReleaseReference): string | undefined =>
  release_name ?? release?.toString()

/** `release 5`, for a service, a replica or an event. Without a history: `version 3fa9c1`. */
export const formatRelease = (
  subject: ReleaseReference & { version?: string | undefined },
): string => {
  const id = releaseId(subject)
  return id
    ? `release ${id}`
    : `version ${subject.version?.slice(0, SHORT_VERSION_LENGTH) ?? 'unknown'}`
}

export const deployName = <Item extends NumberedRelease & { project: string }>(
  deploy: Item,
  all: readonly Item[],
): string =>
  nameAmong(
    deploy,
    all.filter(({ project }) => project === deploy.project),
  )

/** As `git describe --always --dirty` has it. */
export const formatCommit = ({ commit, dirty }: { commit: string; dirty: boolean }): string =>
  `${commit.slice(0, 7)}${dirty ? '-dirty' : ''}`
