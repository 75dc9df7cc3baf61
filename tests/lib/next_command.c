#include "tests/lib/next_command.h"

struct next_command next_command;

void next_command_begin(struct catalog_fixture *fixture)
{
    next_command = (struct next_command){fixture_command(), fixture_id(fixture)};
}
