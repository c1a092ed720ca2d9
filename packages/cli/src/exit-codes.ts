export { exitCodes } from '@flotilla/server/cli';
