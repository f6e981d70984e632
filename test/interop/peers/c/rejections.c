/* Sends writes that are too large for a request or for the tree. */
#include <stdio.h>
#include <zookeeper.h>

static char data[3000000];

int main(int argc, char **argv) {
  const int sizes[] = {3000000, 500000};
  zhandle_t *zk = zookeeper_init(argv[1], NULL, 30000, NULL, NULL, 0);
  for (int i = 0; i < 2; i++) {
    zoo_op_t op;
    zoo_op_result_t result;
    printf("create %d\n", zoo_create(zk, "/large", data, sizes[i], &ZOO_OPEN_ACL_UNSAFE, 0, NULL, 0));
    zoo_create_op_init(&op, "/large", data, sizes[i], &ZOO_OPEN_ACL_UNSAFE, 0, NULL, 0);
    printf("multi %d\n", zoo_multi(zk, 1, &op, &result));
  }
  printf("small %d\n", zoo_set(zk, "/", data, 1, -1));
  return zookeeper_close(zk);
}
