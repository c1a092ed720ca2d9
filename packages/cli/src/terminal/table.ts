export { details, firstLine, table } from '@flotilla/server/cli';
