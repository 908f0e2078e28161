const CLUSTER_NAME = /^[a-z0-9][a-z0-9_-]{0,62}$/

export const CLUSTER_NAME_RULE = 'up to 63 lowercase letters, digits, - and _, and not "default"'

/** The name is also that of a file, and a value of `--context`. */
export const isClusterName = (name: string): boolean =>
  CLUSTER_NAME.test(name) && name !== 'default'
