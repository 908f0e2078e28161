import type { ChildDocker } from '../children/docker.ts'
import { LABEL } from '../children/labels.ts'
import type { ContainerInspect } from '../docker/container-types.ts'
import { inspectIfThere } from '../docker/inspect-if-there.ts'
import type { Images } from './images.ts'
import type { Projects } from './project.ts'

type Asked = Pick<ChildDocker, 'listContainers' | 'inspectContainer' | 'inspectImage'>

/** All containers of services on this engine, and the images that the names in `projects` stand for now. */
export const look = async (
  docker: Asked,
  projects: Projects,
): Promise<{ inspects: ContainerInspect[]; images: Images }> => {
  const listed = await docker.listContainers({ all: true, labels: [LABEL.replica] })
  const all = Object.values(projects).flatMap(({ services }) => Object.values(services))
  const names = [...new Set(all.map(({ spec }) => spec.image))]
  const [inspects, found] = await Promise.all([
    Promise.all(listed.map(({ Id }) => inspectIfThere(docker, Id))),
    Promise.all(names.map((name) => docker.inspectImage(name))),
  ])
  return {
    inspects: inspects.filter((one) => one !== undefined),
    images: new Map(
      names.flatMap((name, at) => (found[at] ? [[name, found[at].Id] as const] : [])),
    ),
  }
}
