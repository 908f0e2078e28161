/** A project takes its name from its folder. Under a new name it would start with empty volumes. */
export const adviseOfRenaming = (other: string): string =>
  `if this is the project ${other} under a new name, deploy it with -p ${other}, which updates that project and keeps its data`
