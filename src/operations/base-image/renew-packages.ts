import { Readable } from 'node:stream'
import { pack } from 'tar-stream'
import type { BuildProgress, Docker } from '../../drivers/docker/client.ts'
import { removeReplaced } from './build-base-image.ts'
import { PACKAGES_LABEL } from './build-identity.ts'
import { buildImage } from './build-image.ts'
import { explainFailedStep } from './explain-failed-step.ts'

export const RENEWED_BASE = 'serfnode-base:renewed'

/** Of the first stage of image/Dockerfile, which the classic builder leaves behind. */
const STRIP_STAGE_LABEL = 'io.serfnode.stage=strip'

/** The file makes each layer unique, so that no later step of a build is taken from the cache. */
const DOCKERFILE = `ARG BASE
FROM \${BASE}
RUN apt-get update --error-on=any \\
 && DEBIAN_FRONTEND=noninteractive apt-get upgrade -y --with-new-pkgs --no-install-recommends \\
 && rm -rf /var/lib/apt/lists/* /var/cache/apt/*.bin /var/cache/apt/archives/*.deb \\
 && date -u -Ins > /etc/serfnode-packages
`

/** Builds `base` with Debian's current packages, and resolves to the name of the result. */
export const renewPackages = async (
  docker: Docker,
  base: string,
  { note, signal }: { note: (step: string) => void; signal: AbortSignal },
): Promise<string> => {
  note("fetching Debian's current packages")
  const context = (): Readable => {
    const tar = pack()
    tar.entry({ name: 'Dockerfile' }, DOCKERFILE)
    tar.finalize()
    return Readable.from(tar)
  }
  const labels = { [PACKAGES_LABEL]: new Date().toISOString() }
  const options = { tag: RENEWED_BASE, buildArgs: { BASE: base }, labels, noCache: true }
  const earlier = await docker.listImages({ labels: [PACKAGES_LABEL, STRIP_STAGE_LABEL] })
  const previous = await docker.inspectImage(RENEWED_BASE)
  let output = ''
  const onProgress = ({ stream = '' }: BuildProgress): void => {
    output += stream
  }
  await buildImage(docker, context, options, { onProgress, signal }).catch((error: unknown) => {
    throw explainFailedStep(error, output)
  })
  // No build can take these from the cache again.
  for (const { Id } of [...earlier, ...(previous ? [previous] : [])])
    await removeReplaced(docker, Id)
  return RENEWED_BASE
}
