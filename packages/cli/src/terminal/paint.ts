export { paint, paintError } from '@flotilla/server/cli';
