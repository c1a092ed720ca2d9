export { duration, quantity, rate } from '@flotilla/server/cli';
