# Use with the provider block in docs/how-to/imports.md.

resource "aws_kms_key" "us" {
  multi_region        = true
  enable_key_rotation = true
}

resource "aws_kms_replica_key" "eu" {
  region          = "eu-west-1"
  primary_key_arn = aws_kms_key.us.arn
  description     = "Invoices in Europe"
  tags            = { team = "billing" }
}

resource "aws_kms_alias" "eu" {
  region        = "eu-west-1"
  name          = "alias/invoices"
  target_key_id = aws_kms_replica_key.eu.key_id
}

resource "aws_dynamodb_table" "invoices" {
  name             = "invoices"
  hash_key         = "pk"
  read_capacity    = 5
  write_capacity   = 5
  stream_enabled   = true
  stream_view_type = "NEW_AND_OLD_IMAGES"
  attribute {
    name = "pk"
    type = "S"
  }
  server_side_encryption {
    enabled     = true
    kms_key_arn = aws_kms_key.us.arn
  }
  lifecycle { ignore_changes = [replica, write_capacity] }
}

resource "aws_appautoscaling_target" "writes" {
  service_namespace  = "dynamodb"
  resource_id        = "table/${aws_dynamodb_table.invoices.name}"
  scalable_dimension = "dynamodb:table:WriteCapacityUnits"
  min_capacity       = 5
  max_capacity       = 100
  tags               = { team = "billing" }
}

resource "aws_appautoscaling_policy" "writes" {
  name               = "writes"
  policy_type        = "TargetTrackingScaling"
  service_namespace  = "dynamodb"
  resource_id        = aws_appautoscaling_target.writes.resource_id
  scalable_dimension = aws_appautoscaling_target.writes.scalable_dimension
  target_tracking_scaling_policy_configuration {
    target_value = 70
    predefined_metric_specification { predefined_metric_type = "DynamoDBWriteCapacityUtilization" }
  }
}

resource "aws_dynamodb_table_replica" "invoices" {
  region               = "eu-west-1"
  global_table_arn     = aws_dynamodb_table.invoices.arn
  kms_key_arn          = aws_kms_replica_key.eu.arn
  table_class_override = "STANDARD_INFREQUENT_ACCESS"
  # A provisioned table needs write scaling before it gets a replica.
  depends_on = [aws_appautoscaling_policy.writes]
  lifecycle { ignore_changes = [global_table_arn] }
}

resource "aws_lambda_event_source_mapping" "mailer" {
  event_source_arn  = aws_dynamodb_table.invoices.stream_arn
  function_name     = "mailer"
  starting_position = "LATEST"
  batch_size        = 10
  enabled           = false # Enable it once the function runs.
  tags              = { team = "billing" }
}
