// How users see and name releases and their images.

import { CommandError } from '../../lib/command-error.ts'
import type { ReleaseView } from '../../views/release-view.ts'
import { releaseName, SHORT_VERSION_LENGTH } from '../../views/text/release-id.ts'

/** Finds a release of one service by the name that `history` shows. Throws CommandError. */
export const requireRelease = (
  service: string,
  releases: readonly ReleaseView[],
  name: string,
): ReleaseView => {
  const named = releases.find(
    (release) =>
      releaseName(release, releases) === name || `${release.number}@${release.host}` === name,
  )
  if (named) return named
  const twins = releases.filter(({ number }) => String(number) === name)
  const list = (some: readonly ReleaseView[]): string =>
    some.map((release) => releaseName(release, releases)).join(', ')
  if (twins.length > 0) {
    throw new CommandError(
      'conflict',
      `${service} has several releases ${name}, from hosts that could not reach each other`,
      {
        hint: `name one of them: ${list(twins)}`,
      },
    )
  }
  // `ps` shows the start of the version for a release without a number.
  const ofVersion =
    name.length >= SHORT_VERSION_LENGTH && releases.find(({ version }) => version.startsWith(name))
  if (ofVersion) return ofVersion
  throw new CommandError('not-found', `${service} has no release ${name}`, {
    hint: `its history has: ${list(releases) || 'none'}`,
  })
}

/** With the start of its id, since a tag such as `latest` names another image in each release. */
export const formatImage = ({ name, id }: { name: string; id: string }): string =>
  `${name} (${id.replace(/^sha256:/, '').slice(0, 12)})`
