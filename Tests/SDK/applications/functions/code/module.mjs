export const handler = async (event) => ({ path: event.rawPath });
