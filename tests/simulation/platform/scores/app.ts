import { scores } from './services.ts';

export default scores(1);
