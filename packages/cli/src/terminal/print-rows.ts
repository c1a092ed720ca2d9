export { printRows } from '@flotilla/server/cli';
