#include "cli/program/program.h"
#include "cli/program/tables.h"
#include "node/serve/allocators.h"

int main(int argc, char **argv)
{
    allocators_install();
    return cli_main(cli_tables, argc, argv);
}
