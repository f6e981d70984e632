/** The compiler replaces such an import with the text of the file. */
declare module "*.sh" {
  const text: string;
  export default text;
}
