import { library } from './services.ts';

export default library();
