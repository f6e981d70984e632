/** The key of the client's internal method that deletes a small subtree in one request. The shell uses it. */
export const REMOVE_SUBTREE: unique symbol = Symbol("remove subtree");
