export { UsageError } from '@flotilla/server/cli';
