import { basename } from 'node:path'

/** `registry:5000/team/my_web:1` is the project `my_web`. */
export const projectName = (tag: string): string => basename(tag.replace(/[:@][^/]*$/, ''))
